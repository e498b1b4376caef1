# Extension fields are interpolated as well.
# refused: 3: x-a has a ${ that starts no variable; write $$ for a dollar sign.
x-a: ${}
services: {a: {image: nginx}}
