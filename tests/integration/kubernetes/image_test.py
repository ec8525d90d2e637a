"""Builds the image as the installation guide does, and runs it as the chart's pod. Needs root and a Debian mirror."""

import json
import os
import pathlib
import platform
import re
import shlex
import signal
import subprocess
import tarfile
from typing import Any

from chart_test import CHART, nested
from harness.case import slow
from harness.planner import Planner, isolated_planner
from harness.support import ROOT, until
from harness.workloads import OVERLOAD, QUICK, WorkloadCase

Object = dict[str, Any]
UNPACKED_BYTES_MAX = 150_000_000
USER = 1000680000  # OpenShift assigns IDs like this one, with group 0.
MARK = "setting-of-the-build-machine.invalid"


def output_of(script: str, **variables: str) -> str:
    result = subprocess.run(["bash", "-euc", script], cwd=ROOT, env=os.environ | variables, capture_output=True, text=True)
    assert result.returncode == 0, f"{script}\n{result.stdout[-4000:]}{result.stderr[-4000:]}"
    return result.stdout


@slow
class Image(WorkloadCase):
    def test_the_image_scales_a_workload_under_an_arbitrary_user_id(self) -> None:
        if os.geteuid() != 0 or platform.freedesktop_os_release()["ID"] != "debian":
            self.assertNotEqual(os.environ.get("CI"), "true", "this test needs Debian and root")
            self.skipTest("this test needs Debian and root")
        registry = self.build_and_push()
        self.create_workload()
        pod, port = self.install_chart()
        root, image = self.unpack(registry, pod["spec"]["containers"][0]["image"].rpartition(":")[2])
        self.check_contents(root, image)

        planner = self.run_container(root, image, pod, port)
        planner.wait_ready()
        self.rate = OVERLOAD
        until(lambda: self.desired() > 1, "the Deployment scales up")
        (process,) = pathlib.Path(f"/proc/{planner.process.pid}/task/{planner.process.pid}/children").read_text().split()
        os.kill(int(process), signal.SIGTERM)  # As process 1 of its namespace, it gets only the signals that it handles.
        self.assertEqual(planner.wait(), 0)
        self.assertEqual({path.stat().st_uid for path in (self.folder / "volumes/state/journal").iterdir()}, {USER})
        self.assertNotIn("error", planner.err.text)

    def build_and_push(self) -> pathlib.Path:
        """Runs the guide's command and the commands that it prints. An OCI directory stands in for the registry."""
        (command,) = re.findall(r"## Container image\n.*?```sh\nsudo (.*?)```", (ROOT / "docs/guides/install.md").read_text(), re.S)
        printed = output_of(command, no_proxy=f"{os.environ.get('no_proxy', 'localhost')},{MARK}")
        storage = self.folder / "storage.conf"
        storage.write_text(f'[storage]\ndriver = "vfs"\ngraphroot = "{self.folder}/storage"\nrunroot = "{self.folder}/run"\n')
        output_of(printed, REGISTRY=f"oci:{self.folder}", CONTAINERS_STORAGE_CONF=str(storage))
        return pathlib.Path(self.folder, "dynaplan")

    def unpack(self, registry: pathlib.Path, tag: str) -> tuple[pathlib.Path, Object]:
        def blob(descriptor: Object) -> pathlib.Path:
            return registry / "blobs" / str(descriptor["digest"]).replace(":", "/")
        (entry,) = json.loads((registry / "index.json").read_text())["manifests"]
        self.assertEqual(entry["annotations"]["org.opencontainers.image.ref.name"], tag)
        manifest, root = json.loads(blob(entry).read_text()), self.folder / "root"
        (layer,) = manifest["layers"]
        with tarfile.open(blob(layer)) as files:
            size = sum(member.size for member in files)
        print(f"image: {size / 1e6:.0f} MB unpacked, {layer['size'] / 1e6:.0f} MB compressed")
        self.assertLess(size, UNPACKED_BYTES_MAX)
        root.mkdir()
        self.run_tool("tar", "--extract", "--numeric-owner", "--file", blob(layer), "--directory", root)
        return root, json.loads(blob(manifest["config"]).read_text())

    def check_contents(self, root: pathlib.Path, image: Object) -> None:
        """The image has nothing of the machine that built it, and its defaults suit a pod that sets no user."""
        self.assertNotIn(MARK, json.dumps(image))
        self.assertEqual([variable.partition("=")[0] for variable in image["config"]["Env"]], ["PATH"])
        found = self.run_tool("grep", "-rlF", "-e", MARK, "-e", f"{ROOT}/build-release", "-e", "dynaplan-image.", root, check=False)
        self.assertEqual((found.returncode, found.stdout), (1, ""))
        self.assertEqual([path for folder in ("tmp", "var/log", "usr/local/share/ca-certificates") for path in (root / folder).iterdir()],
                         [])
        self.assertEqual([path for name in ("hostname", "hosts", "resolv.conf") if (path := root / "etc" / name).read_text()], [])
        self.assertEqual(set(re.findall(r"://([^/]+)", (root / "etc/apt/sources.list").read_text())), {"deb.debian.org"})
        self.assertEqual(set((root / "etc/ssl/certs/ca-certificates.crt").read_text().split()),
                         {word for path in root.glob("usr/share/ca-certificates/mozilla/*") for word in path.read_text().split()})

        state = (root / image["config"]["WorkingDir"].lstrip("/")).stat()
        self.assertEqual((image["config"]["User"], state.st_uid, state.st_gid, state.st_mode & 0o770), ("10001:10001", 10001, 0, 0o770))
        self.assertIn(image["config"]["Labels"]["org.opencontainers.image.version"],
                      self.run_tool("chroot", root, "/usr/local/bin/dynaplan", "--version").stdout.split())
        self.assertTrue((root / "usr/share/doc/dynaplan/copyright").is_file())

    def install_chart(self) -> tuple[Object, int]:
        """Returns the pod and the port of its API. The pod talks to the API server without the proxy, so its engine is listed by URL."""
        (engine,), port = self.vllm.values(), self.port()
        config = nested(QUICK | {"mode": "agg", "kubernetes.decode_workload": "deployment/vllm", "scrape.targets": [engine.url],
                                 "http.listen": f"127.0.0.1:{port}"})
        config["schedules"] = [{"name": "needs-tzdata", "cron": "0 9 * * *", "duration_s": 60, "time_zone": "Europe/Berlin",
                                "min_endpoint": 1}]
        values = {"image": {"repository": "registry.invalid/dynaplan"}, "config": config, "metrics": {"port": self.port()},
                  "podSecurityContext": {"runAsUser": USER, "runAsGroup": 0, "fsGroup": USER}}
        (self.folder / "values.json").write_text(json.dumps(values))
        self.run_tool("helm", "install", "dynaplan", CHART, "--values", self.folder / "values.json")
        return self.planner_pods()[0], port

    def run_container(self, root: pathlib.Path, image: Object, pod: Object, port: int) -> Planner:
        """Does what the kubelet and a container runtime do, except that the pod shares this machine's network."""
        (container,), ids, volumes = pod["spec"]["containers"], pod["spec"]["securityContext"], self.folder / "volumes"
        for volume in pod["spec"]["volumes"]:
            self.mount(volume, volumes / volume["name"], str)
            os.chown(volumes / volume["name"], 0, ids["fsGroup"])
            os.chmod(volumes / volume["name"], 0o2775)
        script = [["mount", "--bind", root, root]]
        for mount in container["volumeMounts"]:
            # The image's /var/run is an absolute link, which would lead out of its root.
            source, target = volumes / mount["name"], f"{root}{mount['mountPath'].replace('/var/run/', '/run/')}"
            if target.endswith("/serviceaccount"):
                (source / "token").write_text(self.token(pod["spec"]["serviceAccountName"]))
                (source / "ca.crt").write_text(self.cluster.ca_file.read_text())
                (source / "namespace").write_text(self.namespace)
            script.append(["mount", "--bind", "--mkdir", "--options", "ro" if mount.get("readOnly") else "rw", source, target])
        self.assertTrue(container["securityContext"]["readOnlyRootFilesystem"])
        variables = []
        for variable in container["env"]:
            field = variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            variables.append(f"{variable['name']}={pod['metadata'][field.removeprefix('metadata.')] if field else variable['value']}")
        variables += ["KUBERNETES_SERVICE_HOST=127.0.0.1", f"KUBERNETES_SERVICE_PORT={self.cluster.port}"]
        as_user = ["setpriv", "--reuid", ids["runAsUser"], "--regid", ids["runAsGroup"], "--groups", ids["fsGroup"], "--no-new-privs",
                   "--bounding-set=-all", "--pdeathsig=keep"]
        script += [["mount", "--rbind", "/dev", root / "dev"], ["mount", "--types", "proc", "proc", root / "proc"],
                   ["mount", "--options", "remount,bind,ro", root],
                   ["exec", "chroot", root, *as_user, "env", "-i", "-C", container["workingDir"], *image["config"]["Env"], *variables,
                    *image["config"]["Entrypoint"], *container["args"]]]
        text = "\n".join(shlex.join(map(str, command)) for command in script)
        planner = self.closing(isolated_planner(["unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", text], {}, self.folder, port))
        self.planners.append(planner)
        planner.wait_listening()
        metrics_port = container["ports"][0]["containerPort"]
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            self.run_tool("curl", "--fail", f"http://127.0.0.1:{metrics_port}{container[probe]['httpGet']['path']}")
        return planner
