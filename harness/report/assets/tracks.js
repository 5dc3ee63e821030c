"use strict";
// The tracks above the charts: phases, faults, Gauntlet's actions, Kubernetes events, pods. One SVG on the time axis of the
// charts.

const SVG = "http://www.w3.org/2000/svg";
const TRACK = { height: 20, gap: 4, pod: 15, minSpan: 6, letter: 6.2 };

// What the colours of the tracks mean: the classes of a shape, its meaning, and other classes of the same colour.
const TRACK_KEYS = [
  ["fault", "fault active"],
  ["lost", "lost writes"],
  ["pod ready", "pod ready"],
  ["pod not-ready", "pod starting or not ready", "pod starting", "pod pending"],
  ["pod failing", "pod failing", "pod failed"],
  ["pod terminating", "pod terminating"],
  ["pod succeeded", "pod completed"],
  ["tick", "action or Kubernetes event"],
  ["tick warning", "warning event"],
  ["moment-line", "a check failed"],
  ["moment-line found", "a failure was detected"],
];

// The keys of the colours that the drawn `tracks` have.
function trackKeys(tracks) {
  const drawn = new Set([...tracks.querySelectorAll("rect, line")].map((shape) => shape.getAttribute("class")));
  const used = TRACK_KEYS.filter(([kind, , ...others]) => [kind, ...others].some((one) => drawn.has(one)));
  return used.map(([kind, text]) => element("span", { class: "key" }, swatch(kind), text));
}

function swatch(kind) {
  const width = /^(tick|moment-line)/.test(kind) ? 3 : 14;
  const root = svg("svg", { width, height: 11, "aria-hidden": "true" });
  if (kind.startsWith("moment-line")) svg("line", { x1: 1.5, x2: 1.5, y1: 0, y2: 11, class: kind }, root);
  else svg("rect", { width, height: 11, class: kind }, root);
  return root;
}

function svg(name, attributes, parent) {
  const element = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes || {})) element.setAttribute(key, value);
  if (parent) parent.append(element);
  return element;
}

function titled(element, text) {
  svg("title", {}, element).textContent = text;
  return element;
}

function offset(ms) {
  return (ms < 0 ? "−" : "+") + (Math.abs(ms) / 1000).toFixed(1) + " s";
}

// Draws into `root` what `view` (milliseconds) shows of `data`. `area` has the width, the left gutter and the right pad.
function drawTracks(root, data, view, area, allPods) {
  root.replaceChildren();
  const inner = area.width - area.left - area.right;
  const x = (ms) => area.left + ((ms - view.from) / (view.to - view.from)) * inner;
  const clip = "clip-" + area.id;
  let y = 0;
  const body = () => svg("g", { "clip-path": `url(#${clip})` }, root);

  const label = (text, at, height) => {
    const element = svg("text", { x: area.left - 8, y: at + height / 2, class: "track-label" }, root);
    element.textContent = text;
  };

  const spans = (name, list, kind, height) => {
    if (!list.length) return;
    label(name, y, height);
    const group = body();
    const end = area.width - area.right;
    // Phases follow one another, so widening one would cover the next.
    const minWidth = kind === "phase" ? 1 : TRACK.minSpan;
    const bars = list.filter((span) => span.to >= view.from && span.from <= view.to).map((span) => {
      const left = Math.min(Math.max(x(span.from), area.left), end - minWidth);
      return { span, left, right: Math.max(Math.min(x(span.to), end) - 1, left + minWidth) };
    });
    let taken = area.left;
    bars.forEach(({ span, left, right }, n) => {
      const text = `${span.text}: ${offset(span.from)} to ${offset(span.to)}`;
      titled(svg("rect", { x: left, y, width: right - left, height, class: kind, rx: 2 }, group), text);
      // The label is inside of its bar, or beside it if the bar is too short.
      const places = [{ from: left, to: right }];
      const after = { from: right, to: bars[n + 1]?.left ?? end };
      if (kind !== "phase") places.push(after, { from: taken, to: left, isBefore: true });
      taken = Math.max(right, fitted(span.text, places, y + height / 2, group));
    });
    y += height + TRACK.gap;
  };

  const ticks = (name, list) => {
    if (!list.length) return;
    label(name, y, TRACK.height);
    const group = body();
    for (const tick of list) {
      const at = x(tick.at);
      if (at < area.left || at > area.width - area.right) continue;
      const kind = tick.warning ? "tick warning" : "tick";
      const height = tick.warning ? TRACK.height - 4 : TRACK.height - 10;
      const mark = svg("rect", { x: at - 1.5, y: y + (TRACK.height - height) / 2, width: 3, height, class: kind }, group);
      titled(mark, `${offset(tick.at)} ${tick.text}`);
    }
    y += TRACK.height + TRACK.gap;
  };

  spans("phase", data.phases, "phase", TRACK.height);
  for (const lane of lanes(data.faults)) spans("fault", lane, "fault", TRACK.height);
  spans("lost", data.losses, "lost", TRACK.height);
  ticks("actions", data.actions);
  ticks("events", data.events);
  for (const pod of data.pods.filter((pod) => allPods || pod.changed)) {
    y = drawPod(root, pod, { x, y, area, group: body() });
  }
  const height = Math.max(y, 1);
  const definitions = svg("defs", {}, root);
  const path = svg("clipPath", { id: clip }, definitions);
  svg("rect", { x: area.left, y: 0, width: inner, height }, path);
  const moments = body();
  for (const moment of data.moments) {
    const at = x(moment.at);
    titled(svg("line", { x1: at, x2: at, y1: 0, y2: height, class: moment.exact ? "moment-line" : "moment-line found" }, moments), `${offset(moment.at)} ${moment.exact ? "failed" : "failure detected"}: ${moment.text}`);
  }
  svg("line", { x1: -9, x2: -9, y1: 0, y2: height, class: "cursor-line" }, root);
  root.setAttribute("viewBox", `0 0 ${area.width} ${height}`);
  root.setAttribute("height", height);
  root.setAttribute("width", area.width);
}

// Spans that overlap get different lanes. They come in the order of their begin.
function lanes(spans) {
  const all = [];
  for (const span of spans) {
    const free = all.find((lane) => lane[lane.length - 1].to <= span.from);
    if (free) free.push(span);
    else all.push([span]);
  }
  return all;
}

function drawPod(root, pod, { x, y, area, group }) {
  const bar = TRACK.pod - 5;
  if (area.narrow) {
    const name = svg("text", { x: area.left, y: y + TRACK.pod / 2, class: "track-label inside" }, root);
    name.textContent = pod.name;
    y += TRACK.pod - 2;
  }
  for (const span of pod.spans) {
    const left = Math.max(x(span.from), area.left);
    const width = Math.min(x(span.to), area.width - area.right) - left;
    if (width <= 0 || span.state === "gone") continue;
    const detail = [span.detail, span.node].filter(Boolean).join(", ");
    const text = `${pod.namespace}/${pod.name} ${span.title}${detail ? ` (${detail})` : ""}: ${offset(span.from)} to ${offset(span.to)}`;
    titled(svg("rect", { x: left, y: y + 2, width: Math.max(width, 1.5), height: bar, class: "pod " + span.state }, group), text);
  }
  if (!area.narrow) {
    const name = svg("text", { x: area.left - 8, y: y + TRACK.pod / 2, class: "track-label" }, root);
    name.textContent = shortened(pod.name, Math.floor((area.left - 12) / 6.1));
    titled(name, pod.name);
  }
  return y + TRACK.pod;
}

// A pod's name starts with its workload's name; the suffix distinguishes the replicas.
function shortened(text, letters) {
  const end = Math.min(5, Math.floor(letters / 2));
  return text.length <= letters ? text : text.slice(0, letters - end - 1) + "…" + text.slice(text.length - end);
}

// Writes `text` into the first of `places` in which it fits, or else shortened into the widest. Returns where it ends.
function fitted(text, places, y, parent) {
  const room = (place) => Math.floor((place.to - place.from - 8) / TRACK.letter);
  const place = places.find((one) => room(one) >= text.length) ?? places.reduce((a, b) => (room(b) > room(a) ? b : a));
  const letters = Math.min(room(place), text.length);
  if (letters < Math.min(text.length, 4)) return 0;
  const at = place.isBefore ? { x: place.to - 5, "text-anchor": "end" } : { x: place.from + 5 };
  svg("text", { ...at, y, class: "track-text" }, parent).textContent =
    letters === text.length ? text : text.slice(0, letters - 1) + "…";
  return place.isBefore ? place.to : place.from + 5 + letters * TRACK.letter;
}
