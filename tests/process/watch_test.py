"""The console in Chromium and the metrics in Prometheus, while a node dies, comes back, and a fourth one joins.

Screenshots go to build/screenshots/.
"""
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import unittest
import urllib.parse
import urllib.request

from lab import ROOT, Lab, free_port, make_certificates, until
from selenium import webdriver
from selenium.webdriver.chrome.service import Service

MARKUP = '<img/src=x/onerror="document.body.remove()">\\'


def get(url, context=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with opener.open(url, timeout=10) as response:
        return response.read()


def address_of(node):
    return f"127.0.0.1:{node.option('--metrics-port')}"


class Page:
    def __init__(self, lab, url):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in ["headless", "disable-gpu", "disable-dev-shm-usage", "disable-background-networking", "no-proxy-server",
                     "disable-component-update", "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     *(["no-sandbox"] if os.geteuid() == 0 else [])]:
            options.add_argument("--" + flag)
        self.browser = lab.enter_context(webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options))
        self.browser.get(url)

    def find(self, selector):
        return self.browser.find_element("css selector", selector)

    def shows(self, selector, pattern):
        until(lambda: re.search(pattern, self.find(selector).text), 120)

    def height_at(self, width):
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": 600, "deviceScaleFactor": 1, "mobile": False})
        return self.browser.execute_script("return document.documentElement.scrollHeight")

    def lines_in(self, chart):
        return self.browser.execute_script(
            f"return [...document.querySelectorAll('#{chart} .line')].filter(it => it.getAttribute('d').includes('L')).length")

    def shoot(self, name, width=1280, scheme="light"):
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": self.height_at(width), "deviceScaleFactor": 1, "mobile": False})
        self.browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})
        (ROOT / "build/screenshots").mkdir(exist_ok=True)
        self.browser.save_screenshot(str(ROOT / f"build/screenshots/{name}.png"))
        assert self.browser.execute_script("return document.documentElement.scrollWidth") <= width, "the page is too wide"


class Prometheus:
    """With the files of docker/, and these nodes as its targets."""

    def __init__(self, lab, nodes):
        self.address, config = f"127.0.0.1:{free_port()}", lab.directory / "prometheus.yaml"
        config.write_text(re.sub("targets: .*", f"targets: {list(map(address_of, nodes))}", (ROOT / "docker/prometheus.yaml").read_text()))
        shutil.copy(ROOT / "docker/alerts.yaml", lab.directory)
        lab.spawn(["prometheus", "--config.file", config, "--web.listen-address", self.address,
                   "--storage.tsdb.path", lab.directory / "series"], lab.directory / "prometheus.log")

    def query(self, expression):
        return json.loads(get(f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"))["data"]["result"]

    def firing(self):
        return {each["metric"]["alertname"] for each in self.query('ALERTS{alertstate="firing"}')}


class Watch(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def test_two_of_five_nodes_are_down(self):
        nodes = self.lab.cluster(5, each=lambda i: ["--metrics-port", free_port()])
        prometheus, page = Prometheus(self.lab, nodes), Page(self.lab, f"http://{address_of(nodes[0])}/")
        page.shows("#verdict", "5 nodes are up")
        page.shoot("five-healthy")
        nodes[4].kill()
        page.shows("#verdict", "1 node is down.*One more failure stops locks")
        nodes[3].kill()
        self.lab.spawn(["redis-benchmark", "-p", nodes[0].port, "-c", 1, "-t", "set", "-r", 1000, "-l"], "/dev/null")
        page.shows("#verdict", r"2 nodes are down.*refused for \d+ % of the keys.*writes have gone on without a majority")
        page.shoot("five-two-down")
        until(lambda: "CartwheelLocksFail" in prometheus.firing(), 90)
        self.assertNotIn("CartwheelCannotServe", prometheus.firing())

    def test_a_death_a_return_and_a_new_node(self):
        nodes = self.lab.cluster(3, each=lambda i: ["--metrics-port", free_port(), "--cluster-zone", ["east", "west", "north"][i]])
        prometheus, page = Prometheus(self.lab, nodes), Page(self.lab, f"http://{address_of(nodes[0])}/")
        load = ["redis-benchmark", "-p", str(nodes[0].port), "-q", "-t", "set,get", "-r", "1000000", "-d", "500", "-n", "20000"]
        subprocess.run(load, check=True, capture_output=True)
        page.shows("#verdict", "3 nodes are up")
        until(lambda: len(prometheus.query("up == 1")) == 3)
        for node in nodes:
            self.lab.spawn(["redis-cli", "-p", node.port, "-r", -1, "-i", 0.002, "GET", MARKUP], "/dev/null")
        nodes[1]("EVAL", "for i = 1, 3e7 do end", 0, MARKUP)
        page.shows("#hot", re.escape(MARKUP))
        page.shows("#slow", r"EVAL .*<img")
        page.shows("#nodes", "coordinator")
        page.shows("#events", "joined the cluster")
        until(lambda: page.lines_in("throughput") == 3)
        page.browser.refresh()
        until(lambda: page.lines_in("memory") == 3, 4)
        nodes[1]("CONFIG", "SET", "appendfsync", "no")
        page.shows("#differences", f"appendfsync: .*no at 127.0.0.1:{nodes[1].port}")
        nodes[0]("DYN.CONFIG", "SET", "appendfsync", "everysec")
        page.shows("#verdict", "3 nodes are up")
        page.shoot("1-healthy")

        nodes[2].kill()
        subprocess.run(load, check=True, capture_output=True)
        page.shows("#verdict", "1 node is down.*2 copies")
        page.shows("#nodes", r"down since \d\d:")
        self.assertEqual(page.find("#verdict").get_attribute("class"), "bad")
        page.find("tr:has(.bad) button").click()
        page.shows("#chosen", r"owe it \d+,\d+ hints")
        page.shoot("2-down-dark", scheme="dark")
        page.shoot("2-down-phone", width=360)
        page.browser.execute_cdp_cmd("Emulation.setEmulatedVisionDeficiency", {"type": "achromatopsia"})
        page.shoot("2-down-no-colours")
        page.browser.execute_cdp_cmd("Emulation.setEmulatedVisionDeficiency", {"type": "none"})
        until(lambda: prometheus.firing() == {"CartwheelNodeDown", "CartwheelMemberUnreachable"}, 90)

        nodes[1].kill()
        page.shows("#verdict", "2 nodes are down. Too few")
        self.assertEqual(page.find("#verdict").get_attribute("class"), "outage")
        page.shows("#errors", "CLUSTERDOWN")
        page.shoot("2-outage")
        page.shoot("2-outage-phone-dark", width=360, scheme="dark")

        page.find("#pause").click()
        nodes[1].start()
        nodes[2].start()
        until(lambda: not prometheus.firing(), 120)
        page.shows("#nodes", "down")
        page.find("#pause").click()
        page.shows("#chosen", "owe it 0 hints")
        self.write_markup(nodes[0], page)

        self.lab.cartwheel("--cluster-join", nodes[0].option("--cluster-join"), "--cluster-port", free_port(),
                           "--cluster-zone", "east", "--cluster-move-bandwidth", "700kb")
        page.shows("#work", "CLUSTER COMMIT")
        page.shows("#nodes", "waits for CLUSTER COMMIT")
        page.shows("#verdict", "4 nodes are up")
        nodes[0]("CLUSTER", "COMMIT")
        page.shows("#work", r"moving partitions: [2-9]\d %, .* left")
        page.shows("#nodes", "joins")
        page.shoot("3-moving")
        nodes[0]("CLUSTER", "WAIT", 120)
        page.shows("#nodes", "16.7 %")
        self.assertRegex(nodes[0].log.read_text(), r"moving partitions: \d+ %, .* left")
        self.check_rules_and_board(nodes[0], prometheus)
        self.assertEqual(page.browser.get_log("browser"), [])
        nodes[0].kill()
        page.shows("#verdict", "does not answer")
        page.shoot("4-gone")

    def write_markup(self, node, page):
        for words in (["DYN.SET", MARKUP, 1], ["DYN.SET", MARKUP, 2], ["GET", MARKUP]):
            node(*words)
        self.assertRaisesRegex(Exception, "odd", node, "EVAL", r"return {err = 'A\255\"\\ odd code'}", 0)
        page.find("summary").click()
        page.shows("#conflicts", re.escape(MARKUP))

    def check_rules_and_board(self, node, prometheus):
        subprocess.run(["promtool", "check", "config", ROOT / "docker/prometheus.yaml"], check=True)
        subprocess.run(["promtool", "check", "metrics"], input=get(f"http://{address_of(node)}/metrics"), check=True)
        queries = re.findall(r"cartwheel_\w+", (ROOT / "docker/alerts.yaml").read_text())
        queries = [query for query in queries if not re.search("certificate|region|backup|full_in", query)]  # other tests have these
        subprocess.run(["promtool", "test", "rules", ROOT / "tests/process/alerts_test.yaml"], check=True)
        queries += [panel["targets"][0]["expr"] for panel in json.loads((ROOT / "docker/grafana.json").read_text())["panels"]]
        for query in queries:
            self.assertTrue(prometheus.query(query.replace("$job", "cartwheel").replace("$__rate_interval", "1m")), query)

    def test_jobs_that_fail_and_what_an_operator_did(self):
        nodes = self.lab.cluster(3, "--cluster-redirect", "yes", each=lambda _: ["--metrics-port", free_port()])
        page = Page(self.lab, f"http://{address_of(nodes[0])}/")
        page.shows("#verdict", "3 nodes are up")
        nodes[1]("FLUSHALL")
        nodes[2]("SET", "key", 1)
        nodes[2]("SAVE")
        worker = self.lab.spawn(["redis-cli", "-p", nodes[2].port, "-r", -1, "-i", 0.02, "EVAL", "return 1", 2, "a", "b"], "/dev/null")
        page.shows("#verdict", "commands have failed with CROSSSLOT")
        self.assertEqual(page.find("#verdict").get_attribute("class"), "outage")
        page.shows("#events", r"(?s)FLUSHALL, from 127.*this node is the coordinator of all keys|coordinator of all keys.*FLUSHALL")
        self.assertNotIn("flushed", page.find("#events").text)
        page.shoot("7-jobs-fail")
        worker.kill()
        page.shows("#verdict", "3 nodes are up")

    def test_a_region_is_lost(self):
        nodes = self.lab.cluster(6, linked=b" connected", each=lambda i: [
            "--metrics-port", free_port(), "--cluster-region", ["east", "west"][i // 3]])
        prometheus, page = Prometheus(self.lab, nodes), Page(self.lab, f"http://{address_of(nodes[3])}/")
        page.shows("#verdict", "6 nodes are up")
        page.shows("#nodes", "Region east, the home")
        page.shows("#regions", "east 3 of 3")
        page.shoot("6-regions")
        for node in nodes[:3]:
            node.kill()
        nodes[3]("SET", "only in the west", 1)
        page.shows("#verdict", "The region east cannot be reached. It is the home")
        until(lambda: prometheus.query('cartwheel_region_lag_seconds{to="east"} > 1'))
        page.shoot("6-region-lost")
        follower = next(node for node in nodes[3:] if node.info("region0")["lag_bytes"] == 0)
        page.browser.get(f"http://{address_of(follower)}/")
        page.shows("#regions", r"east 0 of 3 – [1-9].* [1-9]\d* B")
        page.shows("#nodes", r"down since.* 1\n")
        page.shoot("6-region-lost-at-a-follower")
        page.shoot("6-region-lost-phone", width=360)
        self.assertEqual(page.browser.get_log("browser"), [])

    def test_the_backups_fail(self):
        location = self.lab.directory / "backups"
        node = self.lab.cartwheel("--metrics-port", free_port(), "--backup", location)
        prometheus, page = Prometheus(self.lab, [node]), Page(self.lab, f"http://{address_of(node)}/")
        until(lambda: prometheus.query("cartwheel_backup_age_seconds < 10"))
        page.shows("#about", "backup .* ago")
        location.rename(self.lab.directory / "away")
        location.touch()
        node("SET", "key", 1)
        page.shows("#verdict", "The backups fail: .*Not a directory")
        until(lambda: prometheus.query('ALERTS{alertname="CartwheelBackupFails"}'))
        page.shoot("8-backups-fail")

    def test_a_node_alone_with_a_password(self):
        node = self.lab.cartwheel("--metrics-port", free_port())
        node("CONFIG", "SET", "requirepass", "secret")
        page = Page(self.lab, f"http://default:secret@{address_of(node)}/")
        page.shows("#verdict", "without a cluster")
        page.shoot("5-alone")
        page.find("nav a").click()
        page.shows("body", "cartwheel_keys")

    def test_https_is_served_beside_connections_that_say_nothing(self):
        node = self.lab.cartwheel("--metrics-port", free_port(), "--metrics-tls", "yes", "--tls-auth-clients", "no",
                                  *make_certificates(self.lab.directory))
        silent = [self.enterContext(socket.create_connection(("127.0.0.1", node.option("--metrics-port")), 5)) for _ in range(80)]
        trust = ssl.create_default_context(cafile=self.lab.directory / "ca.crt")
        self.assertIn(b"cartwheel_certificate_end_timestamp_seconds ", get(f"https://{address_of(node)}/metrics", trust))
        self.assertEqual(silent[0].recv(1), b"")
        node.process.terminate()
        self.assertEqual(node.process.wait(30), 0)


if __name__ == "__main__":
    unittest.main()
