# The paths of a volume are templates too.
# refused: 6: services.a.volumes[0] is read as a Go template by the swarm, and has no .Task.Nope; for literal braces, write {{"{{"}}.
# differs: The client sends it, and the engine refuses it.
# engine: rpc error: code = InvalidArgument desc = expanding mounts failed: expanding mount source "/srv/{{.Task.Nope}}": template: expansion:1:12: executing "expansion" at <.Task.Nope>: can't evaluate field Nope in type struct { ID string; Name string; Slot string }
services:
  a: {image: nginx, volumes: ["/srv/{{.Task.Nope}}:/x"]}
