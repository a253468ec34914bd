#!/usr/bin/env python3
"""The chart on a real Kubernetes, under load: upgrades, scaling, new secrets, pods that stay down, lost volumes.

It works in a namespace of its own, which it deletes again, and needs six volumes of the default storage class.
It fails if an acknowledged write is lost. A cache may lose its keys only when all its pods are killed.
"""
import argparse
import base64
import collections
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
FILLED = 20_000


def until(condition, what, seconds=300):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"after {seconds} s it is not so that {what}")
        time.sleep(0.5)


def run(*words, check=True, **options):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=900, **options)
    if check and done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words[:12]))}: {done.stderr}")
    return done.stdout


class Release:
    def __init__(self, options, name, values):
        self.options, self.namespace = options, f"cartwheel-test-{name}-{os.getpid()}"
        self.values = {"image": options.start_image or options.image, "memory": "512Mi", "cpu": "50m",
                       "storage.size": "1Gi", **values}

    def kubectl(self, *words, **options):
        return run("kubectl", "--context", self.options.context, "-n", self.namespace, *words, **options)

    def helm(self, *words):
        return run("helm", "--kube-context", self.options.context, "-n", self.namespace, *words)

    def apply(self, **values):
        self.values.update(values)
        self.helm("upgrade", "--install", "cartwheel", HERE.parents[1] / "docker/chart",
                  *(f"--set={name}={value}" for name, value in self.values.items()))

    def pods(self):
        return json.loads(self.kubectl("get", "pods", "-l", "app.kubernetes.io/name=cartwheel", "-o", "json"))["items"]

    def await_pods(self, count):
        """Waits only for what an operator sees: so many pods, all ready, and of the latest revision."""
        def are_ready():
            whole = json.loads(self.kubectl("get", "statefulset", "cartwheel", "-o", "json"))
            pods = self.pods()
            return whole["status"].get("observedGeneration") == whole["metadata"]["generation"] and [
                pod["metadata"]["labels"]["controller-revision-hash"] == whole["status"]["updateRevision"]
                and "deletionTimestamp" not in pod["metadata"]
                and any(each["ready"] for each in pod["status"].get("containerStatuses", []))
                for pod in pods] == [True] * count
        until(are_ready, f"{count} pods are ready")

    def ask(self, *lines, pod=0):
        return self.kubectl("exec", "-i", f"cartwheel-{pod}", "--", "/etc/cartwheel/cli", input="\n".join(lines) + "\n")

    def nodes(self):
        return json.loads(self.ask("CLUSTER RING JSON"))["nodes"]

    def ready_pods(self):
        return [pod["metadata"]["name"] for pod in self.pods()
                if any(each["ready"] for each in pod["status"].get("containerStatuses", []))]

    def delete(self, *pods, grace_s=-1):
        """kubectl's own wait can miss a pod that is replaced at once."""
        names = [f"cartwheel-{pod}" for pod in pods]
        before = {pod["metadata"]["uid"] for pod in self.pods() if pod["metadata"]["name"] in names}
        self.kubectl("delete", "pod", "--wait=false", f"--grace-period={grace_s}", *names)
        until(lambda: not before & {pod["metadata"]["uid"] for pod in self.pods()}, "the pods are gone")

    def kill(self, *pods):
        self.delete(*pods, grace_s=1)

    @contextlib.contextmanager
    def down(self, *pods):
        """New pods ask for more disk than any machine has meanwhile."""
        self.kubectl("create", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "no-room"},
            "spec": {"limits": [{"type": "Container", "defaultRequest": {"ephemeral-storage": "1Pi"}}]}}))
        self.kill(*pods)
        yield
        self.kubectl("delete", "limitrange", "no-room")
        time.sleep(2)
        self.kubectl("delete", "pods", "--wait=false", "--field-selector=status.phase=Pending")

    def assert_waits(self, pod, reason):
        until(lambda: reason in self.kubectl("logs", f"cartwheel-{pod}"), f"the log says '{reason}'")
        before = self.kubectl("get", "pod", f"cartwheel-{pod}", "-o", "jsonpath={.metadata.uid}")
        time.sleep(15)
        assert self.kubectl("get", "pod", f"cartwheel-{pod}", "-o", "jsonpath={.metadata.uid}") == before

    def secret(self, name):
        data = json.loads(self.kubectl("get", "secret", name, "-o", "json"))["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def change_secret(self, name, directory, texts):
        """Returns when all pods have the texts. A pod that changes gets them sooner."""
        self.kubectl("patch", "secret", name, "--type=merge", "-p", json.dumps({"data": {
            key: base64.b64encode(text.encode()).decode() if text else None for key, text in texts.items()}}))
        time.sleep(1)
        self.kubectl("annotate", "pods", "--all", "--overwrite", f"secrets={time.time()}")
        paths = [f"{directory}/{key}" for key in texts]
        for pod in ["load", *(each["metadata"]["name"] for each in self.pods())]:
            until(lambda: self.kubectl("exec", pod, "--", "cat", *paths, check=False) == "".join(texts.values()),
                  f"{pod} has the new {name}")


def new_certificates(namespace):
    names = f"DNS:cartwheel,DNS:*.cartwheel-nodes.{namespace}.svc,DNS:localhost,IP:127.0.0.1"
    signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
              "-addext", f"subjectAltName={names}"]
    with tempfile.TemporaryDirectory() as directory:
        for name, more in (("ca", ["-addext", "keyUsage=critical,keyCertSign,cRLSign"]), ("tls", signed)):
            run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", f"/CN={name}",
                "-keyout", f"{name}.key", "-out", f"{name}.crt", *more, cwd=directory)
        return {name: Path(directory, name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")}


class Load:
    """A pod that writes through the Service."""

    def __init__(self, release):
        self.release, self.lines_read, self.sent, self.acknowledged = release, 0, 0, set()
        node = json.loads(release.kubectl("get", "statefulset", "cartwheel", "-o", "json"))["spec"]["template"]["spec"]
        container = {name: node["containers"][0][name] for name in ("name", "image", "securityContext", "volumeMounts")}
        command = ["bash", "-c", (HERE / "load").read_text(), "load", "cartwheel"]
        volumes = [each for each in node["volumes"] if each["name"] != "data"] + [{"name": "data", "emptyDir": {}}]
        release.kubectl("apply", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "load"},
            "spec": {"containers": [{**container, "imagePullPolicy": "IfNotPresent", "command": command}],
                     "volumes": volumes, "securityContext": node["securityContext"], "restartPolicy": "Never",
                     "terminationGracePeriodSeconds": 1}}))
        until(lambda: "sent" in release.kubectl("logs", "load", check=False), "the load runs")

    def take(self):
        """Returns how many writes were sent and acknowledged since the last call, and the errors by first words."""
        lines = self.release.kubectl("logs", "load").splitlines()
        end = max(i for i, line in enumerate(lines) if line.startswith("sent ")) + 1
        new, self.lines_read = lines[self.lines_read:end], end
        before, self.sent = self.sent, int(lines[end - 1].split()[1])
        numbers = {int(line) for line in new if line.isdigit() and before < int(line) <= self.sent}
        self.acknowledged |= numbers
        errors = collections.Counter(line.split()[0].rstrip(":") for line in new
                                     if line and not line.isdigit() and not line.startswith("sent "))
        return self.sent - before, len(numbers), errors


class Trial:
    def __init__(self, release):
        self.release, self.load, self.filled, self.has_lost = release, None, 0, False
        self.errors_so_far = None  # of the step, before a cache was emptied

    def install(self):
        self.release.apply()
        self.release.await_pods(3)
        self.check_access()
        self.fill()
        self.load = Load(self.release)

    def check_access(self):
        def in_pod(line):
            return self.release.kubectl("exec", "cartwheel-0", "--", "bash", "-c", line)

        has_tls = "tls" in self.release.values
        assert "NOAUTH" in in_pod(f"redis-cli {'--tls --insecure' if has_tls else ''} PING")
        metrics = f"curl -s --cacert /etc/cartwheel-tls/ca.crt http{'s' if has_tls else ''}://localhost:9121/metrics"
        assert "cartwheel_cluster_ok" not in in_pod(metrics)
        assert "cartwheel_cluster_ok 1" in in_pod(metrics + ' -u "metrics:$(< /etc/cartwheel-secret/metrics-password)"')
        print("  zones:", *(node["zone"] for node in self.release.nodes()))

    def fill(self):
        self.release.ask(*("MSET " + " ".join(f"filled:{i} {i}" for i in range(first, first + 500))
                           for first in range(0, FILLED, 500)))
        self.filled = FILLED

    def upgrade(self):
        self.release.values["image"] = self.release.options.image
        self.release.apply(config="slowlog-max-len 77")
        self.release.await_pods(3)
        assert self.release.ask("DYN.CONFIG GET slowlog-max-len").split().count("77") == 3

    def upgrade_while_one_is_down(self):
        with self.release.down(0):
            self.release.apply(config="slowlog-max-len 78")
            self.release.kubectl("delete", "pod", "cartwheel-2", "--wait=false")  # as most versions of Kubernetes do
            self.release.assert_waits(2, "the pod waits")
            assert self.release.ask("DYN.QUORUM W 2 PR 2 SET majority stays", pod=1).strip() == "OK"
        self.release.await_pods(3)

    def lose_all_owners_of_some_keys(self):
        with self.release.down(2, 3, 4):
            until(lambda: "partitions_without_owner:0" not in self.release.ask("CLUSTER INFO"), "keys have no owner")
            time.sleep(10)
            assert self.release.ready_pods() == ["cartwheel-0", "cartwheel-1"]
        self.release.await_pods(5)

    def rotate_secrets(self):
        release, has_tls = self.release, "tls" in self.release.values
        old = {**release.secret("cartwheel"), **(release.secret("cartwheel-tls") if has_tls else {})}
        new = {**{key: os.urandom(20).hex() for key in old}, **new_certificates(release.namespace)}
        for first, second in ((old, new), (new, old), (new, collections.defaultdict(str))):
            release.change_secret("cartwheel", "/etc/cartwheel-secret", {
                **{key: first[key] for key in ("password", "cluster-secret", "metrics-password")},
                **{f"{key}-also": second[key] for key in ("password", "cluster-secret")}})
            if has_tls:
                release.change_secret("cartwheel-tls", "/etc/cartwheel-tls", {
                    "ca.crt": first["ca.crt"] + second["ca.crt"],
                    "tls.crt": first["tls.crt"], "tls.key": first["tls.key"]})
            time.sleep(8)
        assert "WRONGPASS" in release.ask(f"AUTH {old['password']}")
        assert new["cluster-secret"] in release.ask("CONFIG GET cluster-secret", pod=4)
        self.check_access()

    def interrupt_and_scale_up(self):
        self.release.ask("DYN.CONFIG SET cluster-move-bandwidth 1000")
        self.release.kubectl("scale", "statefulset", "cartwheel", "--replicas=3")
        until(lambda: json.loads(self.release.ask("CLUSTER PLAN JSON"))["state"] == "moving", "partitions move")
        before = {node["id"] for node in self.release.nodes()}
        self.release.kill(3)
        self.release.ask("DYN.CONFIG SET cluster-move-bandwidth 1gb")
        self.release.kubectl("scale", "statefulset", "cartwheel", "--replicas=4")
        until(lambda: {node["id"] for node in self.release.nodes() if node["partitions"] > 0} - before,
              "a new node is in")
        self.release.await_pods(4)

    def interrupt_and_forget(self):
        self.release.ask("CONFIG SET requirepass unknown", pod=3)
        self.release.kubectl("scale", "statefulset", "cartwheel", "--replicas=3")
        self.release.assert_waits(3, "WRONGPASS")
        self.release.kill(3)
        until(lambda: not all(node["up"] for node in self.release.nodes()), "the node is down")
        lost = next(node["id"] for node in self.release.nodes() if not node["up"])
        assert self.release.ask(f"CLUSTER FORGET {lost}", "CLUSTER WAIT 120").split() == ["OK", "OK"]
        self.scale_by_hand(4)

    def scale(self, count):
        self.release.apply(replicas=count)
        self.release.await_pods(count)

    def scale_by_hand(self, count):
        self.release.kubectl("scale", "statefulset", "cartwheel", f"--replicas={count}")
        self.release.await_pods(count)

    def lose_volume(self):
        self.release.kubectl("delete", "pvc", "data-cartwheel-1", "--wait=false", "--ignore-not-found")
        self.release.delete(1)
        self.release.await_pods(3)

    def delete_all_pods(self):
        self.release.delete(0, 1, 2)
        self.release.await_pods(3)

    def lose_all_pods(self):
        self.release.kill(0, 1, 2)
        self.release.await_pods(3)
        if self.release.values.get("cache"):
            self.errors_so_far = self.load.take()
            self.load.acknowledged.clear()
            self.fill()

    def count_lost(self):
        numbers = sorted(self.load.acknowledged)
        hashes, counters = [n for n in numbers if n % 10 == 0], [n for n in numbers if n % 10]
        keys = [*(f"load:{n}" for n in counters), *(f"filled:{i}" for i in range(self.filled))]
        values = self.release.ask(*(f"HGET load:{n} field" for n in hashes),
                                  *("MGET " + " ".join(keys[i:i + 500]) for i in range(0, len(keys), 500))).split("\n")
        wanted = [*hashes, *counters, *range(self.filled)]
        return len(wanted) - sum(value == str(n) for value, n in zip(values, wanted))

    def step(self, name, nodes, work):
        began, self.errors_so_far = time.monotonic(), (0, 0, collections.Counter())
        work()
        took = time.monotonic() - began
        # Ready pods promise all copies at once, without a further wait.
        ring = json.loads(self.release.ask("CLUSTER RING JSON"))
        assert [node["up"] for node in ring["nodes"]] == [True] * nodes and ring["copies"] == 3, ring
        assert all(node["partitions"] > 0 for node in ring["nodes"]), ring
        assert self.release.ask("CLUSTER WAIT 5").strip() == "OK"
        time.sleep(2)
        sent, acknowledged, errors = (a + b for a, b in zip(self.errors_so_far, self.load.take()))
        lost = self.count_lost()
        self.has_lost |= lost > 0
        print(f"  {name:30} {took:4.0f} s, {sent:6} writes, {sent - acknowledged:5} failed, {lost} lost  ",
              ", ".join(f"{times} {word}" for word, times in errors.most_common()), flush=True)

    def run(self):
        self.step("install", 3, self.install)
        self.step("rolling upgrade", 3, self.upgrade)
        self.step("upgrade while a pod is down", 3, self.upgrade_while_one_is_down)
        self.step("3 to 5", 5, lambda: self.scale(5))
        if not self.release.values.get("cache"):
            self.step("3 of 5 pods down", 5, self.lose_all_owners_of_some_keys)
        self.step("new secrets", 5, self.rotate_secrets)
        self.step("5 to 3", 3, lambda: self.scale(3))
        self.step("a pod and its volume deleted", 3, self.lose_volume)
        self.step("all pods deleted", 3, self.delete_all_pods)
        self.step("all pods killed", 3, self.lose_all_pods)
        self.step("kubectl scale, 3 to 4", 4, lambda: self.scale_by_hand(4))
        self.step("scale-down broken off, undone", 4, self.interrupt_and_scale_up)
        self.step("scale-down broken off, FORGET", 4, self.interrupt_and_forget)
        self.step("kubectl scale, 4 to 3", 3, lambda: self.scale_by_hand(3))


def main():
    kinds = {"store": {}, "cache": {"cache": "true", "tls": "true", "zoneFromNode": "true"}}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--context", required=True, help="of kubectl")
    parser.add_argument("--image", required=True, help="that the nodes of this Kubernetes have, or can pull")
    parser.add_argument("--from", dest="start_image", help="an earlier image, which the first upgrade replaces")
    parser.add_argument("--only", choices=kinds)
    options = parser.parse_args()
    has_lost = False
    for name in [options.only] if options.only else kinds:
        print(name, *(f"{key}={value}" for key, value in kinds[name].items()), flush=True)
        release = Release(options, name, kinds[name])
        release.kubectl("create", "namespace", release.namespace)
        try:
            release.kubectl("label", "namespace", release.namespace, "pod-security.kubernetes.io/enforce=restricted")
            trial = Trial(release)
            trial.run()
            has_lost |= trial.has_lost
        except Exception:
            print(release.kubectl("get", "pods"), release.kubectl(
                "logs", "-l", "app.kubernetes.io/name=cartwheel", "--prefix", "--tail=40", check=False))
            raise
        finally:
            release.helm("uninstall", "cartwheel", "--ignore-not-found")
            release.kubectl("delete", "namespace", release.namespace)
    sys.exit("acknowledged writes were lost" if has_lost else 0)


if __name__ == "__main__":
    main()
