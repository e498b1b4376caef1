# A template must be closed.
# refused: 6: services.a.hostname is read as a Go template by the swarm, and must close each {{ with }}; for literal braces, write {{"{{"}}.
# differs: The client sends it, and the engine refuses it.
# engine: rpc error: code = InvalidArgument desc = expanding hostname failed: template: expansion:1: bad character U+007D '}'
services:
  a: {image: nginx, hostname: "{{.Node.Hostname}"}
