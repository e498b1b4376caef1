# A template has a few fields.
# refused: 6: services.a.environment.A is read as a Go template by the swarm, and has no .Nope; for literal braces, write {{"{{"}}.
# differs: The client sends it, and the engine refuses it.
# engine: rpc error: code = InvalidArgument desc = expanding env failed: expanding env "A={{.Nope}}": template: expansion:1:2: executing "expansion" at <.Nope>: can't evaluate field Nope in type *template.Context
services:
  a: {image: nginx, environment: {A: "{{.Nope}}"}}
