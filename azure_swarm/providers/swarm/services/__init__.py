"""What it takes to update a service on a live swarm, and to know when it is complete.

The resource itself is `types/service.py`, which calls these modules. Open
`convergence` first.

- `convergence` waits until a service is complete or gone, and explains a failure.
- `changes` describes what an update changes in a spec.
- `failed_runs` ends the run of a job whose tasks would start each other for ever.
- `images` pins the tag of an image to a digest, and finds its platforms.
- `placement` keeps tasks on the nodes that have one of these platforms.
- `networks` moves services to a network that replaces another one.
- `ranges` makes room for the update of a service that has filled the hosts.
- `restoration` restores the previous version after a failed update.
- `revival` starts services again that their restart policy leaves down.
- `schedules` warns of what disturbs the runs of a scheduled job.
- `ports` hands a published port from one service to another.
"""
