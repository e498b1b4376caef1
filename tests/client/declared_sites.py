"""Runs the two services of `sites` as containers, with what their specs declare.

They are on a bridge without a way out, so no authority answers. Only the proxies' pauses
are shorter than declared, and Caddy logs each request.
"""

import base64
import contextlib
import datetime
import functools
import http.client
import http.server
import json
import os
import ssl
import subprocess
import threading
import uuid

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from azure_swarm import sites, tls
from azure_swarm.components.swarm.sites import built_in, request_log
from tests import checkout, waiting
from tests.unit.sites import cases

AUTHORITY = "https://127.0.0.1:1/first"
SECONDS = 30


def docker(*arguments):
    return subprocess.check_output(["docker", *arguments], text=True).strip()


def list_build_arguments(target, **arguments):
    """Return the arguments of `docker` that build one of the two images."""
    context = checkout.ROOT / "components/swarm/sites/files"
    options = [f"--build-arg={name}={value}" for name, value in arguments.items()]
    return ["build", "--quiet", "--force-rm", f"--target={target}", *options, context]


@functools.cache
def build_image(target):
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/sites/build"], check=True
    )
    arguments = {"IN_SANDBOX": "yes"} if target == "proxy" else {}
    return docker(*list_build_arguments(target, **arguments))


@functools.cache
def read_traefik_version():
    """Return the version in the proxy's image, which decides the options of its request log."""
    build_image("proxy")
    return request_log.read_local_version(built_in.SiteOptions.traefik_version)


def from_now(days):
    return datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)


class Backend(http.server.BaseHTTPRequestHandler):
    """Echoes a body, and shows the headers of a request without one."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.reply(json.dumps(dict(self.headers)).encode())

    def do_POST(self):
        self.reply(self.rfile.read(int(self.headers["Content-Length"])))

    def reply(self, body):
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        # For forward auth.
        self.send_header("X-Auth-User", "guest")
        self.send_header("X-Team-Name", "visitors")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


class Task:
    """A running container."""

    def __init__(self, name):
        self.name = name
        form = "--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"
        self.address = docker("inspect", form, name)

    def connect(self, host, port=8443):
        connection = http.client.HTTPConnection(self.address, port, timeout=SECONDS)
        connection.connect()
        # The load balancer asks both ports without TLS, by their address.
        if port == 8443 and host != self.address:
            context = ssl._create_unverified_context()
            connection.sock = context.wrap_socket(connection.sock, server_hostname=host)
        return contextlib.closing(connection)

    def ask(self, host, path="/", port=8443, headers=(), body=None):
        with self.connect(host, port) as connection:
            method = "GET" if body is None else "POST"
            connection.request(method, path, body, {"Host": host, **dict(headers)})
            answer = connection.getresponse()
            answer.body = answer.read()
            return answer

    def read_serial(self, host):
        with self.connect(host) as connection:
            encoded = connection.sock.getpeercert(binary_form=True)
        return x509.load_der_x509_certificate(encoded).serial_number

    def has_routes(self, version):
        try:
            answers = [
                self.ask(self.address, sites.READY_PATH, p) for p in (8080, 8443)
            ]
        except OSError:
            return False
        return {answer.getheader(sites.VERSION_HEADER) for answer in answers} == {
            version
        }


class Sites(contextlib.ExitStack):
    """One Caddy and its proxies, in front of a `Backend` as the service shop_web."""

    def __init__(self, folder):
        super().__init__()
        self.folder = folder
        self.volume = folder / "volume"
        self.volume.mkdir()
        self.proxies = []
        self._caddy = None
        self.create_keys()

        self.network = f"azsw-proxies-{uuid.uuid4().hex[:8]}"
        docker("network", "create", "--internal", self.network)
        self.callback(docker, "network", "rm", self.network)
        network = json.loads(docker("network", "inspect", self.network))[0]
        self.gateway = network["IPAM"]["Config"][0]["Gateway"]

        server = http.server.ThreadingHTTPServer((self.gateway, 0), Backend)
        # Some tests end a request early.
        server.handle_error = lambda *_: None
        self.enter_context(server)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.callback(server.shutdown)
        self.port = server.server_port
        self._names = []
        self.callback(self._remove_containers)

    def _remove_containers(self):
        for name in self._names:
            # Pytest shows this with a failure.
            subprocess.run(["docker", "logs", "--tail=10", name], check=False)
        if self._names:
            docker("rm", "--force", "--volumes", *self._names)

    def create_keys(self):
        """Make the keys by which the two services know each other."""
        self.secrets = {}
        for service in ("proxy", "certificates"):
            authority = tls.Authority(f"of {service}", tls.create_key(), from_now(1))
            key, certificate = authority.certify_server(service)
            self.secrets[f"{service}_key"] = certificate + key
            self.secrets[f"{service}_authority"] = authority.certify_itself()

    def declare(self, labels, acme_directory=AUTHORITY, **options):
        """Choose what the next containers get. The labels are those of `cases`."""
        labels = {"services.shop.loadbalancer.server.port": self.port, **labels}
        chosen = built_in.SiteOptions(
            sites=True,
            acme_directory=acme_directory,
            traefik_version=read_traefik_version(),
            **options,
        )
        projects = cases.load({"labels": labels}, self.folder)
        self.routes = built_in.make_routes(projects, chosen)
        self.model = built_in.read(self.routes, chosen).model
        caddy = json.loads(self._read_config("caddy"))
        self.storage = self.volume / os.path.basename(caddy["storage"]["root"])

    def _read_config(self, name):
        return base64.b64decode(self.model.configs[name]["Data"])

    def store(self, name, days_left=60):
        """Put a certificate where Caddy keeps those that it has got. Return its serial."""
        key = tls.create_key()
        subject = x509.Name([x509.NameAttribute(x509.OID_COMMON_NAME, name)])
        builder = x509.CertificateBuilder(
            issuer_name=subject,
            subject_name=subject,
            public_key=key.public_key(),
            serial_number=x509.random_serial_number(),
            not_valid_before=from_now(days_left - 90),
            not_valid_after=from_now(days_left),
        )
        names = x509.SubjectAlternativeName([x509.DNSName(name)])
        certificate = builder.add_extension(names, False).sign(key, hashes.SHA256())

        file = self.find_file(name)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.with_suffix(".key").write_bytes(tls.export_key(key))
        file.with_suffix(".json").write_text(json.dumps({"sans": [name]}))
        file.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
        return certificate.serial_number

    def find_file(self, name):
        return self.storage / "certificates" / self.storage.name / name / f"{name}.crt"

    def start_caddy(self):
        """Replace Caddy, and wait until the running proxies have its answer."""
        self.stop_caddy()
        config = json.loads(self._read_config("caddy"))
        config["apps"]["http"]["servers"]["proxies"]["logs"] = {}
        options = [f"--user={os.getuid()}", f"--volume={self.volume}:/certificates"]
        self._caddy = self._run("certificates", {"caddy": json.dumps(config)}, options)
        for proxy in self.proxies:
            self._wait_for_routes(proxy)
            self.wait_for_polls(proxy)

    def stop_caddy(self):
        if self._caddy:
            docker("rm", "--force", self._caddy.name)
            self._names.remove(self._caddy.name)
            self._caddy = None

    def start_proxy(self, *options):
        """Return a new proxy once it is healthy. Only the first is in the swarm's DNS."""
        config = yaml.safe_load(self._read_config("traefik"))
        config["providers"]["http"]["pollInterval"] = "200ms"
        config["providers"]["http"]["pollTimeout"] = "500ms"
        config["providers"]["providersThrottleDuration"] = "1ms"
        options = [*options, f"--add-host=shop_web:{self.gateway}"]
        if not any("-proxy-" in name for name in self._names):
            options.append("--network-alias=tasks.sites_proxy")
        proxy = self._run("proxy", {"traefik": yaml.safe_dump(config)}, options)
        self._wait_for_routes(proxy)
        self.proxies.append(proxy)
        return proxy

    def _wait_for_routes(self, proxy):
        waiting.wait_for(
            lambda: proxy.has_routes(self.routes.version),
            SECONDS,
            "the proxy has the routes",
        )

    def wait_for_polls(self, proxy, count=2):
        """Wait until Caddy has given a proxy so many more answers."""

        def count_answers():
            command = ["docker", "logs", self._caddy.name]
            log = subprocess.run(command, capture_output=True, text=True).stderr
            own = [line for line in log.splitlines() if f'"{proxy.address}"' in line]
            return sum('"status":200' in line for line in own)

        wanted = count_answers() + count
        waiting.wait_for(lambda: count_answers() >= wanted, SECONDS, "Caddy answers")

    def _run(self, service, changed_configs, options):
        name = f"{self.network}-{service}-{uuid.uuid4().hex[:4]}"
        task = self.model.services[service]["TaskTemplate"]
        spec = task["ContainerSpec"]
        options = [f"--name={name}", f"--network={self.network}", *options]
        options.append(f"--memory={task['Resources']['Limits']['MemoryBytes']}")
        options.append(f"--read-only={spec['ReadOnly']}")
        options += [f"--cap-drop={each}" for each in spec["CapabilityDrop"]]
        for key, value in spec.get("Sysctls", {}).items():
            options.append(f"--sysctl={key}={value}")
        for mount in spec.get("Mounts", ()):
            if not mount.get("Source"):
                options.append(f"--mount=type={mount['Type']},target={mount['Target']}")
        for network in task["Networks"]:
            options += [
                f"--network-alias={each}" for each in network.get("Aliases", ())
            ]

        files = {}
        for config in spec["Configs"]:
            path = config["File"]["Name"]
            key = os.path.basename(path).partition(".")[0]
            files[path] = changed_configs.get(key, "").encode() or self._read_config(
                key
            )
        for secret in spec["Secrets"]:
            key = secret["File"]["Name"]
            files[f"/run/secrets/{key}"] = self.secrets[key]
        for path, data in files.items():
            file = self.folder / f"{name}-{os.path.basename(path)}"
            file.write_bytes(data)
            file.chmod(0o444)
            options.append(f"--volume={file}:{path}:ro")

        image = build_image(service)
        docker("create", *options, image, *spec["Args"])
        self._names.append(name)
        docker("start", name)
        return Task(name)
