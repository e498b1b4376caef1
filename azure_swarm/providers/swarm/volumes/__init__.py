"""The disk with the volumes of services, and the checks that keep data from being lost.

Who attaches the disk? `disk_move.DiskMove.perform` does, for the resource
`AttachedDisk` (types/attached_disk.py); `managed_disk.ManagedDisk.attach` sends the
request to Azure. Open `disk_move` first.

- `disk_move` brings the disk to a host, step by step. It calls the next five.
- `managed_disk` attaches, detaches and copies the disk on Azure.
- `host_disk` formats, mounts and fills it on a host.
- `disk_services` stops the services that use it, and starts them again.
- `local_volumes` finds the data that is still on the hosts' own disks.
- `snapshots` takes backups, and a snapshot before an update.
- `data_loss` refuses a change that would take a service away from its data.
"""
