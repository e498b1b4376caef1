"""The certificates of the sandbox's servers."""

import contextlib
import ssl

from azure_swarm.sandbox import certificates


def test_clients_trust_a_server_even_if_they_check_strictly(tmp_path):
    (tmp_path / "server.pem").write_bytes(
        b"".join(certificates.make_server_certificate(tmp_path, "127.0.0.1"))
    )
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(tmp_path / "server.pem")
    client = ssl.create_default_context(cafile=tmp_path / "ca.pem")
    # The default since Python 3.13.
    client.verify_flags |= ssl.VERIFY_X509_STRICT

    to_client = ssl.MemoryBIO()
    to_server = ssl.MemoryBIO()
    connection = client.wrap_bio(to_client, to_server, server_hostname="127.0.0.1")
    answering = server.wrap_bio(to_server, to_client, server_side=True)
    for end in (connection, answering, connection):
        with contextlib.suppress(ssl.SSLWantReadError):
            end.do_handshake()

    assert connection.getpeercert()


def test_the_bundle_does_not_grow_in_the_shell_of_a_sandbox(tmp_path, monkeypatch):
    (tmp_path / "system.pem").write_text("of the system\n")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))
    first = certificates.ensure_bundle(tmp_path / "one")
    monkeypatch.setenv("SSL_CERT_FILE", str(first))

    again = certificates.ensure_bundle(tmp_path / "one")

    assert again.read_text().startswith("of the system\n")
    assert again.read_text().count("BEGIN CERTIFICATE") == 1
