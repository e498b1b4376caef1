"""Manages the data disk that stores services' volumes, and checks changes for data loss.

Start with `disk_move`. `DiskMove.perform` attaches the disk for the `AttachedDisk`
resource (types/attached_disk.py), and `ManagedDisk.attach` sends the request to Azure.

- `disk_move` moves the disk to a host, step by step.
- `managed_disk` attaches, detaches and copies the disk on Azure.
- `host_disk` formats and mounts the disk on a host, and copies volumes to it.
- `disk_users` decides which services must stop, and `disk_services` stops and restarts them.
- `disk_images` lets the new host pull their images first.
- `snapshots` takes backups, and a snapshot before an update.
- `last_snapshot` takes the backup that outlives the disk.
- `backup_vault` manages the Azure Backup vault that takes scheduled backups.
- `copies` asks the swarm and the hosts where data is actually stored.
- `data_loss` uses those locations to decide whether a change would lose data.
- `database_files` refuses a database image that cannot use its volume's files.
- `empty_volumes` exempts the volumes that are empty or disposable.
- `node_data` runs that check before hosts change, and `service_data` before a service does.
"""
