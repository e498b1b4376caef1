"""The disk with the volumes of services, and the checks that keep data from being lost.

Who attaches the disk? `disk_move.DiskMove.perform` does, for the resource
`AttachedDisk` (types/attached_disk.py); `managed_disk.ManagedDisk.attach` sends the
request to Azure. Open `disk_move` first.

- `disk_move` brings the disk to a host, step by step.
- `managed_disk` attaches, detaches and copies the disk on Azure.
- `host_disk` formats, mounts and fills it on a host.
- `disk_users` says which services stop for that, and `disk_services` stops and starts them.
- `snapshots` takes backups, and a snapshot before an update.
- `copies` asks the swarm and the hosts where data really is.
- `data_loss` judges every change by these facts.
- `node_data` asks it before hosts change, and `service_data` before a service does.
"""
