"""A local server that accepts only what Slack, Teams and Discord document for their webhooks.

Slack: https://api.slack.com/messaging/webhooks, and /reference/messaging/attachments
Teams: https://learn.microsoft.com/connectors/teams/#request-body-schema
Discord: https://discord.com/developers/docs/resources/webhook#execute-webhook
"""

import http.server
import json

from azure_swarm.sandbox import home
from tests import waiting, webhook


def _read_slack(body):
    attachments = body.get("attachments", [])
    assert body.get("text") or attachments, "no_text"
    assert all(one.get("fallback") or one.get("text") for one in attachments), "no_text"
    texts = [one.get(key, "") for one in attachments for key in ("title", "text")]
    # Slack reads these characters as the markup of a link or a mention.
    assert not set("<>") & set("".join(texts)), "invalid_payload"
    return texts


def _read_teams(body):
    (attachment,) = body["attachments"]
    assert body["type"] == "message"
    assert attachment["contentType"] == "application/vnd.microsoft.card.adaptive"
    assert attachment["content"]["type"] == "AdaptiveCard"
    return [block["text"] for block in attachment["content"]["body"]]


def _read_discord(body):
    (embed,) = body["embeds"]
    assert len(embed["title"]) <= 256
    assert 0 < len(embed["description"]) <= 4096
    return [embed["title"], embed["description"]]


# For each path: the reader of a message's texts, and the status and body of a success.
_CHATS = {
    "slack": (_read_slack, 200, b"ok"),
    "teams": (_read_teams, 202, b""),
    "discord": (_read_discord, 204, b""),
}


class Server(webhook.Receiver):
    """Records the text of each valid message, by chat."""

    def __init__(self, address):
        super().__init__(address)
        self.RequestHandlerClass = _Handler
        self.messages = {chat: [] for chat in _CHATS}

    def make_recipient(self, chat):
        """Return an entry for the setting `notify`."""
        return f"{chat}:{self.url}/{chat}"

    def wait_for_text(self, chat, text, seconds):
        """Return the first message of a chat that contains a text."""

        def find():
            return next((one for one in self.messages[chat] if text in one), None)

        return waiting.wait_for(find, seconds, f"{chat} shows {text!r}")


class _Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        chat = self.path.rpartition("/")[2]
        read, status, response = _CHATS[chat]
        try:
            assert self.headers["Content-Type"] == "application/json"
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.server.messages[chat].append("\n".join(read(body)))
        except (AssertionError, LookupError, ValueError) as error:
            status = 400
            response = str(error).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    def log_message(self, *_arguments):
        pass


def listen(address=home.CLIENT_ADDRESS):
    """Return the context of a running server."""
    return webhook.serve(Server(address))
