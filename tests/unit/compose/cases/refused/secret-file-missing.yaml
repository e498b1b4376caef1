# The file of a secret must exist.
# refused: 5: secrets.s.file must be a readable file; got ROOT/refused/missing.txt: No such file or directory. Or give it a value with the encrypted setting secrets.s.
services: {a: {image: nginx}}
secrets:
  s: {file: missing.txt}
