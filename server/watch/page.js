// The console. It asks the node once a second for the cluster's state, its new samples and its activity.
import { chart } from "./chart.js";
import { $, bytes, clock, count, html, micros, percent, rate, say, scaled, seconds, several, show, sum, svg } from "./show.js";

const HOUR_MS = 3600000;
const state = { status: null, activity: null, history: new Map(), sampledAt: 0, chosen: null, paused: false };

const nowOf = ({ info }) => info.server_time_usec / 1000;
const memberOf = (id) => state.status.members.find((member) => member.id === id);
const minutesShown = () => ({ "#5": 5, "#15": 15, "#60": 60 })[location.hash] ?? minutesKnown();

// Until the reader chooses, the charts are as long as the history.
function minutesKnown() {
  const first = Math.min(...[...state.history.values()].map((samples) => samples[0]?.time ?? Infinity));
  return [5, 15].find((minutes) => nowOf(state.status) - first <= minutes * 60000) ?? 60;
}

// ---- the one sentence

function showVerdict(level, text) {
  const sign = { good: "✓", bad: "▲", outage: "✕" }[level];
  $("#verdict").className = level;
  say("#verdict", `${sign} ${text}`);
  document.title = `${sign} Cartwheel`;
}

// Returns what is wrong between this node and other regions, or "".
function troubleOfRegions({ regions, info }) {
  const cutOff = regions.find((region) => region.up === 0);
  if (cutOff) return `The region ${cutOff.name} cannot be reached. ${cutOff.name === info.home_region ? "It is the home. " : ""}`;
  const behind = regions.find((region) => region.lag > 10);
  return behind ? `The region ${behind.name} is ${seconds(behind.lag)} behind. ` : "";
}

// Returns the errors that are the cluster's fault as a sentence, and whether they are a large share of all replies.
function troubleOfCommands(faults, now) {
  const latest = [...state.history.values()].map((samples) => samples.at(-1)).filter((sample) => sample?.time > now - 10000);
  const failed = sum(faults, "count");
  const names = faults.toSorted((a, b) => b.count - a.count).map(({ name }) => name).join(" or ");
  return [failed >= 0.2 * sum(latest, "commands"), failed > 0 ? `${several(failed, "command has", "commands have")} failed with ${names} in the last seconds. ` : ""];
}

// Returns a sentence on the disk that is full first, if that is within a day, or "".
function troubleOfRoom(outlooks) {
  const [first] = outlooks.filter(({ full_in_seconds: left }) => left > 0 && left < 24 * 3600)
    .sort((a, b) => a.full_in_seconds - b.full_in_seconds);
  return first ? `At this rate the disk of ${nameOf(first.node)} is full in ${scaled(first.full_in_seconds, 60, ["s", "min", "h"])}. ` : "";
}

function verdictOf({ trouble, members, copies, info, regions, outlooks, of_all: { faults } }) {
  const down = members.filter((member) => !member.up && member.change !== "gone").length;
  const areDown = down > 0 ? `${several(down, "node is", "nodes are")} down. ` : "";
  const ofRegions = troubleOfRegions({ regions, info });
  const sloppy = sum(outlooks, "writes_without_majority");
  const wentOn = sloppy > 0 ? ` ${several(sloppy, "write has", "writes have")} gone on without a majority in the last seconds.` : "";
  if (trouble) return ["outage", (ofRegions || areDown) + trouble + wentOn];
  if (info.loading === "1") return ["bad", "The node imports a file, and serves no keys yet."];
  if (info.partitions_without_owner > 0)
    return ["outage", `${areDown}The keys of ${several(info.partitions_without_owner, "partition")} cannot be read.`];
  const noSpare = info.partitions_without_spare > 0 ? " One more failure stops locks." : "";
  const least = members.length > 0
    ? `Every key is served, and has at least ${several(info.min_copies, "copy", "copies")}.${noSpare}${wentOn}` : "";
  const [areMany, haveFailed] = troubleOfCommands(faults, nowOf({ info }));
  if (haveFailed) return [areMany ? "outage" : "bad", (ofRegions || areDown) + haveFailed];
  if (ofRegions) return ["bad", ofRegions + least];
  if (down > 0) return ["bad", areDown + least];
  if (info.storage_full === "1" && info.maxmemory_policy === "noeviction")
    return ["outage", "This node has reached maxstorage, and refuses writes."];
  if (troubleOfRoom(outlooks)) return ["bad", troubleOfRoom(outlooks) + least];
  if (info.rdb_last_bgsave_status !== "ok") return ["bad", "The last flush or backup has failed. The log says why."];
  if (info.backup_error) return ["bad", `The backups fail: ${info.backup_error}.`];
  if (info.backup_age_seconds > 60) return ["bad", "The backups are more than a minute behind."];
  if (info.tls_certificate_end * 1000 - nowOf({ info }) < 14 * 24 * HOUR_MS)
    return ["bad", `A certificate of this node is valid only until ${clock(info.tls_certificate_end * 1000)}. ${least}`];
  if (members.length === 0) return ["good", "The node serves, without a cluster."];
  const isGrowing = info.moving_partitions > 0 && members.every((member) => member.up);
  if (info.min_copies < copies && !isGrowing) return ["bad", `Copies are being filled. ${least}`];
  if (wentOn) return ["bad", least];
  if (info.options_that_differ > 0) return ["bad", `The nodes differ in ${several(info.options_that_differ, "option")}. ${least}`];
  return ["good", `${several(members.filter((member) => member.up).length, "node is", "nodes are")} up. ${least}`];
}

// ---- the nodes

// Gives each member its number and its share.
function numbered(members) {
  const order = new Intl.Collator("en", { numeric: true }).compare;
  const all = sum(members, "partitions");
  return members.sort((a, b) => order(a.region, b.region) || order(a.zone, b.zone) || order(a.name, b.name))
    .map((member, i) => ({ ...member, number: i + 1, share: member.partitions / all }));
}

// With regions, the page groups the nodes by these instead.
function zonesOf(members) {
  const zones = new Map();
  for (const member of members) {
    const name = member.region || member.zone;
    zones.set(name, [...(zones.get(name) ?? []), member]);
  }
  return zones;
}

// Leaves out the domain that all hosts share, as those of Kubernetes do.
function nameOf(id) {
  const member = memberOf(id);
  if (!member) return state.status.members.length > 0 ? `former node ${id.slice(0, 8)}` : "this node";
  const domainOf = ({ name }) => name.match(/^[^.:]*[a-z][^.:]*(\.[^:]+):/i)?.[1];
  const domain = domainOf(member);
  return domain && state.status.members.every((each) => domainOf(each) === domain) ? member.name.replace(domain, "") : member.name;
}

// Places on the ring go from 0 to 1, clockwise from the top.
const point = (radius, place) => [radius * Math.sin(2 * Math.PI * place), -radius * Math.cos(2 * Math.PI * place)];

function arc(radius, from, share, attributes) {
  const gap = Math.min(0.004, share / 4);
  const [begin, middle, end] = [gap, share / 2, share - gap].map((offset) => point(radius, from + offset));
  const bend = `A${radius},${radius} 0 0 1`;
  return svg("path", { d: `M${begin} ${bend} ${middle} ${bend} ${end}`, ...attributes });
}

function zoneLabel(name, place, share) {
  const most = Math.min(14, Math.floor(share * 90));
  const isBelow = place > 0.25 && place < 0.75;
  return svg("text", { y: isBelow ? 101 : -101, transform: `rotate(${360 * place + (isBelow ? 180 : 0)})` },
    name.length > most ? `${name.slice(0, most)}…` : name);
}

function showRing(zones, copies) {
  const parts = [svg("text", { y: -7 }, "1,024 partitions"), svg("text", { y: 7 }, `${several(copies, "copy", "copies")} each`)];
  let place = 0;
  for (const [name, members] of zones) {
    const share = sum(members, "share");
    if (name && share > 0) parts.push(arc(92, place, share, { class: "zone" }), zoneLabel(name, place + share / 2, share));
    for (const member of members) {
      const [x, y] = point(71, place + member.share / 2);
      const look = `${member.up ? "up" : "down"} ${member.id === state.chosen ? "chosen" : ""}`;
      parts.push(arc(71, place, member.share, { class: look, "data-id": member.id }));
      if (member.share > 0.045) parts.push(svg("circle", { cx: x, cy: y, r: 9 }), svg("text", { x, y }, member.number));
      place += member.share;
    }
  }
  show($("#arcs"), parts);
}

function stateOf(member) {
  if (member.change === "gone") return ["bad", "✕ gone; others take its share"];
  const since = member.down_since ? ` since ${clock(member.down_since)}` : "";
  if (!member.up) return ["bad", `✕ down${since}${member.given_up ? "; given up" : ""}`];
  const changes = { waits: "◷ waits for CLUSTER COMMIT", joins: "↓ joins", leaves: "↑ leaves" };
  return ["good", changes[member.change] ?? (member.coordinator ? "✓ up, coordinator" : "✓ up")];
}

function showNodes(zones, home) {
  const headingOf = (name, { region }) => {
    if (region) return `Region ${name}${name === home ? ", the home" : ""}`;
    return name ? `Zone ${name}` : "No zone";
  };
  const rowOf = (member) => html("tr", {},
    html("td", {}, html("button", { "data-id": member.id, "aria-pressed": member.id === state.chosen },
      `${member.number} · ${nameOf(member.id)}${member.self ? " (this node)" : ""}`)),
    html("td", { class: `text ${stateOf(member)[0]}` }, stateOf(member)[1]),
    html("td", {}, percent(member.share)),
    html("td", { class: "wide" }, count(member.keys)),
    html("td", { class: "wide" }, bytes(member.bytes)),
    html("td", { class: "wide" }, count(member.hints)));
  show($("#nodes"), [...zones].flatMap(([name, members]) => [
    html("tr", {}, html("th", { colspan: 2 }, headingOf(name, members[0])),
      html("th", {}, percent(sum(members, "share"))), html("th", { colspan: 3, class: "wide" })),
    ...members.map(rowOf),
  ]));
}

function showRegions(regions) {
  $("#regions").hidden = regions.length === 0;
  show($("#regions tbody"), regions.map((region) => html("tr", {},
    html("td", {}, region.name),
    html("td", { class: region.up < region.nodes ? "bad" : "" }, `${region.up} of ${region.nodes}`),
    html("td", {}, region.up > 0 ? seconds(region.round_trip) : "–"),
    html("td", {}, seconds(region.lag)),
    html("td", { class: "wide" }, bytes(region.lag_bytes)))));
}

function showCluster({ members, copies, regions, info }) {
  $("#cluster").hidden = members.length === 0;
  showRing(zonesOf(members), copies);
  showNodes(zonesOf(members), info.home_region);
  showRegions(regions);
  say("#ring-title", regions.length > 0 ? "Ring by region" : "Ring by zone");
  const chosen = memberOf(state.chosen);
  if (!chosen) return say("#chosen", "Hints are writes that the other nodes keep for a node. Choose a node to see more.");
  const data = chosen.keys === null ? "" : `, with ${several(chosen.keys, "key")} in ${bytes(chosen.bytes)}`;
  say("#chosen", `Node ${chosen.id} at ${chosen.name} owns ${several(chosen.partitions, "partition")}${data}. `
    + `The other nodes owe it ${several(chosen.hints, "hint")}.`);
}

function showWork({ work, plan, info }) {
  const parts = work.map(({ line, share }) => html("label", {}, html("p", {}, line), html("progress", { value: share })));
  if (plan) parts.push(html("p", {}, plan));
  if (info.import_state) {
    const lag = info.import_state === "following" ? `, ${bytes(info.import_lag_bytes)} behind` : "";
    parts.push(html("p", {}, `Import from ${info.import_source}: ${info.import_state}${lag}. ${info.import_error}`));
  }
  $("#work").hidden = parts.length === 0;
  show($("#work div"), parts);
}

// ---- the charts

function addSamples({ fields, nodes }, now) {
  for (const { id, samples } of nodes) {
    const added = samples.map((values) => Object.fromEntries(fields.map((field, i) => [field, values[i]])));
    state.history.set(id, [...(state.history.get(id) ?? []), ...added]);
    state.sampledAt = Math.max(state.sampledAt, added.at(-1)?.time ?? 0);
  }
  for (const [id, samples] of state.history) state.history.set(id, samples.filter(({ time }) => time > now - HOUR_MS));
}

const perSecond = (field) => (sample) => 1000 * sample[field] / sample.span;
const hitRate = ({ hits, misses }) => (hits + misses > 0 ? hits / (hits + misses) : null);
const total = (valueOf) => (samples) => samples.reduce((all, sample) => all + valueOf(sample), 0);
const fullest = (samples) => samples.reduce((a, b) => (a.memory / (a.limit || 1) > b.memory / (b.limit || 1) ? a : b));
const ofAll = () => (state.status.members.length > 0 ? "of all nodes" : "");
const latestErrors = () => state.activity.errors.slice(0, 3).map(({ name, times }) => `${count(times)} ${name}`).join(", ");

// `valueOf` takes a sample. `now` and `note` take the latest sample of each node that answers.
const CHARTS = {
  throughput: { format: rate, valueOf: perSecond("commands"), now: total(perSecond("commands")), note: ofAll },
  latency: {
    format: micros, valueOf: ({ p99 }) => p99 || null, now: (samples) => Math.max(...samples.map(({ p99 }) => p99)) || null,
    note: (samples) => (samples.length > 1 ? "at the slowest node" : ""),
  },
  errors: {
    format: rate, valueOf: perSecond("errors"), now: total(perSecond("errors")),
    note: () => (latestErrors() ? `so far ${latestErrors()}` : "none so far"),
  },
  memory: {
    format: bytes, isBinary: true, valueOf: ({ memory }) => memory, now: (samples) => fullest(samples).memory,
    limitOf: (samples) => fullest(samples).limit,
    note: (samples) => (fullest(samples).limit ? `of ${bytes(fullest(samples).limit)}` : "without a limit")
      + (samples.length > 1 ? " at the fullest node" : ""),
  },
  hits: {
    format: percent, valueOf: hitRate, now: (samples) => hitRate({ hits: sum(samples, "hits"), misses: sum(samples, "misses") }),
    note: () => "of reads find their key",
  },
  evictions: {
    format: rate, valueOf: perSecond("evicted"), now: total(perSecond("evicted")),
    note: (samples) => (samples.length > 1 ? "copies of keys, at all nodes" : "keys"),
  },
};

function showCharts(status) {
  const to = nowOf(status);
  const from = to - minutesShown() * 60000;
  const nodes = [...state.history].map(([id, samples]) => ({ id, samples: samples.filter(({ time }) => time >= from) }))
    .filter(({ samples }) => samples.length > 0)
    .sort((a, b) => (memberOf(a.id)?.number ?? 1000) - (memberOf(b.id)?.number ?? 1000))
    .map((node, i) => ({ ...node, look: `node${i % 6} ${state.chosen && state.chosen !== node.id ? "faint" : ""}` }));
  const latest = nodes.map(({ samples }) => samples.at(-1)).filter(({ time }) => time > to - 8000);
  show($("#legend"), nodes.map(({ id, look }) =>
    html("span", {}, svg("svg", { "aria-hidden": true }, svg("path", { class: `line ${look}`, d: "M0,4H26" })), nameOf(id))));
  for (const button of $("#spans").children) button.setAttribute("aria-pressed", Number(button.dataset.minutes) === minutesShown());
  for (const [name, { format, valueOf, now, note, limitOf, isBinary }] of Object.entries(CHARTS)) {
    const lines = nodes.map(({ look, samples }) =>
      ({ look, points: samples.map((sample) => [sample.time, valueOf(sample)]).filter(([, value]) => value !== null) }));
    const isKnown = latest.length > 0;
    show($(`#${name} div`), [
      html("p", { class: "quiet" }, html("b", {}, format(isKnown ? now(latest) : null)), " ", isKnown ? note(latest) : ""),
      chart({ lines, from, to, format, isBinary, label: $(`#${name} h2`).textContent, limit: isKnown ? limitOf?.(latest) : 0 }),
    ]);
  }
}

// ---- the lists

const cut = (text, most) => (text.length > most ? `${text.slice(0, most)}…` : text);
const mayNot = (command) => html("p", { class: "quiet" }, `This user may not run ${command}.`);

function showTable(selector, titles, items, cellsOf, command) {
  if (items === null) return show($(selector), [mayNot(command)]);
  if (items.length === 0) return show($(selector), [html("p", { class: "quiet" }, "There are none.")]);
  show($(selector), [html("table", {},
    html("thead", {}, html("tr", {}, ...titles.map((title) => html("th", {}, title)))),
    html("tbody", {}, ...items.map((item) => html("tr", {}, ...cellsOf(item).map((cell) => html("td", {}, ...[cell].flat()))))))]);
}

function showIndexes({ indexes }) {
  $("#indexes").hidden = indexes.length === 0;
  showTable("#indexes div", ["Index", "Documents", "Memory", "Built", "Vectors to link"], indexes, (index) =>
    [html("code", { title: index.name }, cut(index.name, 60)), count(index.documents), bytes(index.bytes),
      percent(index.built), count(index.unlinked)]);
}

function showActivity({ hot_keys: hotKeys, commands, slowest, events, differences }) {
  const code = (text) => html("code", { title: text }, cut(text, 60));
  showTable("#hot div", ["Key", "Uses"], hotKeys,
    ({ key, db, uses }) => [[code(key), db > 0 ? ` in database ${db}` : ""], count(uses)], "DYN.HOTKEYS");
  showTable("#top div", ["Command", "Calls", "Mean"], commands,
    ({ name, times, microseconds }) => [name.toUpperCase().replace("|", " "), count(times), micros(microseconds / times)]);
  showTable("#slow div", ["Command", "Took"], slowest?.slice(0, 5) ?? null, ({ command, node, time, microseconds }) =>
    [[code(command.join(" ")), html("br", {}), html("small", {}, `${clock(time * 1000)} at ${nameOf(node)}`)], micros(microseconds)],
    "DYN.SLOWLOG");
  show($("#events div"), events?.map(({ node, time, warning, text }) =>
    html("p", {}, html("small", {}, `${clock(time * 1000)} ${nameOf(node)} `), html("span", { class: warning ? "bad" : "" }, warning ? `▲ ${text}` : text)))
    ?? [mayNot("DYN.SLOWLOG")]);
  $("#differences").hidden = !differences?.length;
  show($("#differences ul"), (differences ?? []).map(({ option, values }) =>
    html("li", {}, html("code", {}, option), `: ${values.map(([id, value]) => `${value || '""'} at ${nameOf(id)}`).join(", ")}`)));
}

function showNode({ info, conflicts }) {
  const databases = Object.keys(info).filter((name) => /^db\d+$/.test(name));
  const uptime = scaled(info.uptime_in_seconds, 60, ["s", "min", "h"]);
  const backup = info.backup_last_time > 0 ? ` · backup ${scaled(info.backup_age_seconds, 60, ["s", "min", "h"])} ago` : "";
  say("#about", `${info.cartwheel_version} · port ${info.tcp_port} · up ${uptime} · ${several(info.connected_clients, "client")}${backup}`);
  show($("#repair"), [
    ["Keys", databases.reduce((keys, name) => keys + Number(info[name].match(/\d+/)), 0)],
    ["Memory of the process", info.used_memory, bytes],
    ["On disk", info.bytes_on_disk, bytes],
    ["Partitions being filled", info.rebuilding_partitions],
    ["Partitions being compared", info.comparisons_under_way],
    ["Repairs by comparisons", info.records_changed],
    ["Repairs by reads", info.read_repairs],
    ["Writes without a majority", info.writes_without_majority],
    ["Hints delivered", info.hints_delivered],
    ["Reads that found siblings", Number(info.siblings_shown_2) + Number(info.siblings_shown_3_or_more)],
  ].filter(([, value]) => value !== undefined)
    .flatMap(([name, value, format = count]) => [html("dt", {}, name), html("dd", {}, format(value))]));
  show($("#conflicts"), conflicts?.length
    ? conflicts.map(({ key, db, what, times }) =>
      html("li", {}, html("code", {}, key), ` in database ${db}: ${what} ${several(times, "time")}`))
    : [html("li", {}, conflicts ? "There are none." : "This user may not run DYN.CONFLICTS GET.")]);
}

// ---- updates

async function fetchJson(path) {
  // The page's own address may hold a password, which fetch refuses.
  const response = await fetch(new URL(path, location.origin + location.pathname), { signal: AbortSignal.timeout(3000) });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

function showAll() {
  showCluster(state.status);
  showWork(state.status);
  showIndexes(state.status);
  showCharts(state.status);
  showActivity(state.activity);
  showNode(state.status);
}

// Gives the members and regions the figures of all nodes, in place of this node's own.
function withFiguresOfAll({ members, regions, of_all: { hints, lags } }) {
  const of = (counts, wanted) => counts.find(({ name }) => name === wanted) ?? { count: 0, seconds: 0 };
  return {
    members: numbered(members.map((member) => ({ ...member, hints: of(hints, member.id).count }))),
    regions: regions.map((region) => ({ ...region, lag: of(lags, region.name).seconds, lag_bytes: of(lags, region.name).count })),
  };
}

async function update() {
  const paths = ["status.json", "activity.json", `history.json?after=${state.sampledAt}`];
  const answers = state.paused ? null : await Promise.all(paths.map(fetchJson)).catch((error) => error);
  setTimeout(update, 1000);
  if (state.paused || !answers) return;
  document.body.classList.toggle("stale", answers instanceof Error);
  if (answers instanceof Error)
    return showVerdict("outage", `This node does not answer (${answers.message}). The figures are old.`);
  const [status, activity, history] = answers;
  state.status = { ...status, info: Object.fromEntries(status.info), ...withFiguresOfAll(status) };
  state.activity = activity;
  addSamples(history, nowOf(state.status));
  showVerdict(...verdictOf(state.status));
  showAll();
}

$("#pause").addEventListener("click", ({ target }) => {
  state.paused = !state.paused;
  target.setAttribute("aria-pressed", state.paused);
  if (state.paused) showVerdict("bad", "The page is paused.");
});
$("#spans").addEventListener("click", ({ target: { dataset: { minutes } } }) => {
  if (!minutes || !state.status) return;
  location.replace(`#${minutes}`);
  showAll();
});
$("#cluster").addEventListener("click", ({ target: { dataset: { id } } }) => {
  if (!id) return;
  state.chosen = state.chosen === id ? null : id;
  showAll();
  $(`button[data-id="${id}"]`).focus({ preventScroll: true });
});
update();
