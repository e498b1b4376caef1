# A command line is split as Go's shlex splits it.
# warned: services.b.entrypoint has no effect: the image's entrypoint runs if this is empty; name the program here.
services:
  a:
    image: nginx
    command: sh -c "echo \"a b\" 'c' $$X" 'd "e"' f\ g # comment
    entrypoint: /bin/tool --flag=a#b
  b:
    image: nginx
    command: ["a b", "", "c"]
    entrypoint: []
  c:
    image: nginx
    command: ""
    entrypoint: [""]
  d:
    image: nginx
    command: "one\n  two\tthree \"fo\\ur\" ''"
