"""An operator that runs a StatefulSet for each Board, with an admission webhook and a conversion webhook."""

import base64
import os
import pathlib
import ssl

import aiohttp.web
import kopf
import kubernetes

GROUP = "example.com"
TLS = pathlib.Path("/tls")
MAX_UNAVAILABLE = int(os.environ["MAX_UNAVAILABLE"])
# The pods that the admission webhook sees. Its own must not be among them: they could not start while it is down.
GUARDED = None if os.environ["GUARD_ALL_PODS"] == "true" else {"board": kopf.PRESENT}


class BehindService(kopf.WebhookServer):
    """Registers the admission webhook under the operator's Service."""

    async def __call__(self, fn):
        async for _ in super().__call__(fn):
            service = {"namespace": os.environ["NAMESPACE"], "name": "board-operator", "port": self.port}
            yield {"service": service, "caBundle": base64.b64encode((TLS / "ca.crt").read_bytes()).decode()}


async def convert(request):
    """v1beta1 says `size` where v1 says `replicas`."""
    review = await request.json()
    asked = review.pop("request")
    wanted = asked["desiredAPIVersion"]
    old, new = ("size", "replicas") if wanted == f"{GROUP}/v1" else ("replicas", "size")
    for board in asked["objects"]:
        board["apiVersion"] = wanted
        if old in board.get("spec", {}):
            board["spec"][new] = board["spec"].pop(old)
    review["response"] = {"uid": asked["uid"], "result": {"status": "Success"}, "convertedObjects": asked["objects"]}
    return aiohttp.web.json_response(review)


@kopf.on.startup()
async def start(settings, **_):
    certificate, key = TLS / "tls.crt", TLS / "tls.key"
    settings.admission.server = BehindService(addr="0.0.0.0", port=9443, certfile=certificate, pkeyfile=key)
    settings.admission.managed = f"boards.{GROUP}"
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(certificate, key)
    application = aiohttp.web.Application()
    application.router.add_post("/convert", convert)
    runner = aiohttp.web.AppRunner(application)
    await runner.setup()
    await aiohttp.web.TCPSite(runner, "0.0.0.0", 9444, ssl_context=tls).start()
    kubernetes.config.load_incluster_config()


@kopf.on.validate("v1", "pods", operations=["CREATE"], labels=GUARDED, persistent=True)
def isolated(spec, **_):
    if spec.get("hostIPC"):
        raise kopf.AdmissionError("pods must not share the node's IPC namespace")


@kopf.on.validate(GROUP, "v1", "boards", operations=["CREATE"], persistent=True)
def named(name, **_):
    if name.startswith("board-"):
        raise kopf.AdmissionError("names that begin with board- are the operator's")


@kopf.on.create(GROUP, "v1", "boards")
@kopf.on.update(GROUP, "v1", "boards")
def reconcile(name, namespace, spec, **_):
    labels = {"board": name}
    container = {
        "name": "board",
        "image": os.environ["IMAGE"],
        "command": ["python3", "-m", "http.server", "8080", "--directory", "/srv"],
        "ports": [{"containerPort": 8080}],
        "readinessProbe": {"httpGet": {"path": "/", "port": 8080}, "periodSeconds": 2},
        "lifecycle": {"preStop": {"exec": {"command": ["sleep", "3"]}}},
    }
    template = {"metadata": {"labels": labels}, "spec": {"terminationGracePeriodSeconds": 4, "containers": [container]}}
    selector = {"matchLabels": labels}
    client = kubernetes.dynamic.DynamicClient(kubernetes.client.ApiClient())
    for version, kind, wanted in [
        ("v1", "Service", {"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]}),
        ("policy/v1", "PodDisruptionBudget", {"selector": selector, "maxUnavailable": MAX_UNAVAILABLE}),
        ("apps/v1", "StatefulSet", {"serviceName": name, "replicas": spec["replicas"], "selector": selector, "template": template}),
    ]:
        child = {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": wanted}
        kopf.append_owner_reference(child)
        resource = client.resources.get(api_version=version, kind=kind)
        client.server_side_apply(resource, body=child, field_manager="board-operator", force_conflicts=True)
