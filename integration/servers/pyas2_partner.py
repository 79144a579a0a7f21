"""Runs django-pyas2 as the partner that as2.sh describes."""

import sys
from pathlib import Path
from wsgiref.simple_server import make_server

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application


def configure(host: str, port: str, data: Path) -> None:
    settings.configure(
        SECRET_KEY="test",
        ALLOWED_HOSTS=[host],
        ROOT_URLCONF="pyas2.urls",
        INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "pyas2"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
        USE_TZ=True,
        MEDIA_ROOT=data,
        PYAS2={"MDN_URL": f"http://{host}:{port}/as2receive"},
    )
    django.setup()
    call_command("migrate", verbosity=0)
    for mode in (data / "out").iterdir():
        inbox = data / "messages" / mode.name / "inbox"
        inbox.mkdir(parents=True)
        (inbox / "FAIRLEAD").symlink_to(data / "in")


def table(name: str) -> "django.db.models.Manager":
    return apps.get_model("pyas2", name).objects


def create_parties(data: Path, keys: Path, url: str) -> None:
    key = table("PrivateKey").create(key=(keys / "PEER.pem").read_bytes())
    certificate = table("PublicCertificate").create(certificate=(keys / "FAIRLEAD.crt").read_bytes(), verify_cert=False)
    for mode in (data / "out").iterdir():
        table("Organization").create(as2_name=mode.name, encryption_key=key, signature_key=key)
    table("Partner").create(
        as2_name="FAIRLEAD",
        target_url=url,
        encryption_cert=certificate,
        signature_cert=certificate,
        mdn=True,
        mdn_sign="sha256",
        keep_filename=True,
    )


def send(file: Path, data: Path) -> None:
    mode = file.parent.name
    table("Partner").update(
        signature=None if mode == "unsigned" else "sha256",
        encryption=None if mode == "unencrypted" else "aes_256_cbc",
        compress=mode == "compressed",
        mdn_mode="ASYNC" if mode == "async" else "SYNC",
        content_type="application/octet-stream",
    )
    call_command("sendas2message", mode, "FAIRLEAD", str(file.relative_to(data)), delete=True)
    table("Partner").update(signature=None, encryption=None)  # they are also required of received messages


def collect_results(data: Path) -> None:
    for message in table("Message").exclude(status="P").filter(direction="OUT"):
        payload = Path(message.payload.path)
        if message.status == "S":
            payload.rename(data / "sent" / payload.name)
        else:
            print(payload.name, message.detailed_status, flush=True)
        message.delete()


def main(host: str, port: str, directory: str, keys: str, url: str) -> None:
    data = Path(directory)
    configure(host, port, data)
    create_parties(data, Path(keys), url)
    server = make_server(host, int(port), get_wsgi_application())
    server.socket.listen(128)
    server.timeout = 0.1
    while True:
        server.handle_request()
        for file in data.glob("out/*/*"):
            send(file, data)
        collect_results(data)


if __name__ == "__main__":
    main(*sys.argv[1:])
