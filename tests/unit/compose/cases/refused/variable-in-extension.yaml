# Extension fields are interpolated as well.
# refused: 3: x-a has a ${ that does not start a valid variable. Write $$ for a dollar sign.
x-a: ${}
services: {a: {image: nginx}}
