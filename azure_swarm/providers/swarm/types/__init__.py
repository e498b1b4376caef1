"""The provider's resource types: what Pulumi can create, read, update and delete.

Each is a `kit.ResourceType`, and ../plugin.py lists them all. Open `host_text` first
for a simple example, then `service`, which most updates go through.

- The swarm: `swarm`, with its network `ingress`, and `nodes`.
- Objects in it: `service`, `network` and `content` (configs and secrets). They share
  `objects`, which finds, adopts and deletes them.
- Hosts: `host_ready`, `host_software`, `host_operators`, `host_text` and `container`.
- The data disk: `attached_disk`, `backup_schedule` and `snapshot_on_delete`.
- Registries: `image_copy` and `registry_password`.
- Values that exist only in the state: `keys`, `certificate` and `fixed_output`.

../sdk.py is generated from the descriptions of these types and their properties.
"""
