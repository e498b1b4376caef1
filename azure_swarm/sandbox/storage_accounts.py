"""The container of a storage account: Azurite beside the metadata service; pure.

The tokens of the metadata service are the only way in.
"""

from azure_swarm.sandbox import registries

# Azurite wants a key, which nobody learns. The metadata service runs in the background.
START = (
    'node /opt/metadata.js "$ADDRESS" "$METADATA_PORT" &\n'
    'export AZURITE_ACCOUNTS="$ACCOUNT:$(head -c 64 /dev/urandom | base64 -w 0)"\n'
    "exec node /opt/node_modules/azurite/dist/src/blob/main.js --silent "
    "--disableTelemetry --location /var/lib/registry \\\n"
    '    --blobHost "$ADDRESS" --blobPort "$PORT" '
    f"--cert {registries.STATE}/tls.pem --key {registries.STATE}/tls.pem \\\n"
    "    --oauth basic --skipApiVersionCheck\n"
)
# The command that succeeds once Azurite answers.
ANSWERS = 'curl --silent --insecure --output /dev/null "https://$ADDRESS:$PORT/"'
_CREATE_CONTAINER = """\
token=$(curl --silent --fail --header Metadata:true \
    "http://$ADDRESS:$METADATA_PORT/metadata/identity/oauth2/token\
?resource=https://storage.azure.com" |
    sed 's/.*"access_token":"\\([^"]*\\)".*/\\1/')
status=$(curl --silent --insecure --output /dev/null --write-out '%%{http_code}' \
--request PUT --data '' \
    --header "Authorization: Bearer $token" --header 'x-ms-version: 2023-11-03' \
    "https://$ADDRESS:$PORT/$ACCOUNT/%s?restype=container")
case $status in 201 | 409) ;; *) echo "Azurite answered $status"; exit 1 ;; esac
"""


def make_environment(
    account: str,
    address: str,
    port: int,
    metadata_port: int,
) -> list[str]:
    """Return the variables that the scripts need."""
    variables = {
        "ACCOUNT": account,
        "ADDRESS": address,
        "PORT": port,
        "METADATA_PORT": metadata_port,
    }
    return [f"{key}={value}" for key, value in variables.items()]


def render_container(name: str) -> str:
    """Return the shell script that creates a container for blobs, unless it exists."""
    return _CREATE_CONTAINER % name
