// The rest of the HTML report: copying commands, filtering, searching diagnostics, and initialising the timelines.

function copyable(button) {
  const text = button.previousElementSibling.textContent;
  button.hidden = false;
  button.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(text);
      button.textContent = "copied";
    } catch {
      getSelection().selectAllChildren(button.previousElementSibling);
      button.textContent = "selected";
    }
  });
}

const MOST_HITS = 200;

function searchable(diagnostics) {
  const files = [...diagnostics.querySelectorAll("details.file")].map((box) => ({
    box, path: box.dataset.path, lines: box.querySelector("pre").textContent.split("\n"),
  }));
  const [field, output, hits] = [".search input", ".search output", ".hits"].map((what) => diagnostics.querySelector(what));
  const searched = diagnostics.querySelector(".searched");
  diagnostics.querySelector(".search").hidden = false;
  field.addEventListener("input", () => {
    const wanted = field.value.trim().toLowerCase();
    hits.replaceChildren();
    hits.hidden = !wanted;
    let [count, inFiles] = [0, 0];
    for (const file of files) {
      const before = count;
      file.lines.forEach((line, n) => {
        const at = wanted ? line.toLowerCase().indexOf(wanted) : -1;
        if (at < 0) return;
        count += 1;
        if (count <= MOST_HITS) hits.append(hit(file, line, n, at, wanted.length));
      });
      const found = count > before;
      inFiles += found ? 1 : 0;
      file.box.hidden = Boolean(wanted) && !found && !file.path.toLowerCase().includes(wanted);
    }
    const shown = count > MOST_HITS ? `, the first ${MOST_HITS} are shown` : "";
    const where = searched ? " (some files are shortened)" : "";
    output.textContent = wanted ? `${count} lines in ${inFiles} files${where}${shown}` : "";
    if (!searched) return;
    // There may be matches in the parts that were not searched.
    searched.hidden = !wanted;
    searched.open = Boolean(wanted) && !count;
  });
}

function hit(file, line, n, at, length) {
  const from = Math.max(at - 80, 0);
  const mark = element("mark", {}, line.slice(at, at + length));
  const open = element("button", { type: "button", class: "path", onclick: () => reveal(file, n) }, file.path.split("/").slice(-1)[0] + ":" + (n + 1));
  return element("li", {}, open, element("code", {}, (from ? "…" : "") + line.slice(from, at), mark, line.slice(at + length, at + length + 200)));
}

// Opens the file at a line, with the line selected.
function reveal(file, n) {
  file.box.open = true;
  const text = file.box.querySelector("pre").firstChild;
  const start = file.lines.slice(0, n).reduce((sum, line) => sum + line.length + 1, 0);
  const range = document.createRange();
  range.setStart(text, start);
  range.setEnd(text, start + file.lines[n].length);
  getSelection().removeAllRanges();
  getSelection().addRange(range);
  const pre = file.box.querySelector("pre");
  pre.scrollTop += range.getBoundingClientRect().top - pre.getBoundingClientRect().top - pre.clientHeight / 2;
  file.box.scrollIntoView({ block: "start" });
}

// Shows only the failures and scenarios that have the chosen verdict and contain the text. Diagnostics have a search of their own.
function filterable(filter) {
  const [field, output] = ["input", "output"].map((what) => filter.querySelector(what));
  const buttons = [...filter.querySelectorAll("button")];
  const text = (parts) => [...parts].map((part) => part.textContent).join(" ").toLowerCase();
  const failures = [...document.querySelectorAll(".failures ol > li")].map((box) => ({ box, text: text([box]) }));
  const scenarios = [...document.querySelectorAll("section.scenario")].map((box) => ({ box, text: text(box.querySelectorAll("header, .reasons, .checks")) }));
  const rows = [...document.querySelectorAll(".overview a")];
  const apply = () => {
    const word = buttons.find((button) => button.ariaPressed === "true").dataset.word;
    const wanted = field.value.trim().toLowerCase();
    const shown = (all) => all.filter((one) => !(one.box.hidden = Boolean(word && !one.box.classList.contains(word)) || !one.text.includes(wanted))).length;
    const counts = `${shown(failures)} of ${failures.length} failures and warnings, ${shown(scenarios)} of ${scenarios.length} scenarios`;
    for (const row of rows) row.parentElement.hidden = document.getElementById(row.hash.slice(1)).hidden;
    output.textContent = word || wanted ? counts : "";
  };
  const choose = (chosen) => {
    buttons.forEach((button) => (button.ariaPressed = String(button === chosen)));
    apply();
  };
  buttons.forEach((button) => button.addEventListener("click", () => choose(button)));
  field.addEventListener("input", apply);
  filter.hidden = scenarios.length < 2 && failures.length < 2;
  // A link leads to its scenario, whatever hides it.
  const unfold = () => {
    const target = document.getElementById(location.hash.slice(1));
    if (target?.hidden) {
      field.value = "";
      choose(buttons[0]);
      target.scrollIntoView();
    }
    target?.querySelector(":scope > .fold")?.setAttribute("open", "");
  };
  addEventListener("hashchange", unfold);
  unfold();
}

filterable(document.querySelector(".filter"));
document.querySelectorAll("button.copy").forEach(copyable);
document.querySelectorAll(".diagnostics").forEach(searchable);
const Gauntlet = {
  matrices: [...document.querySelectorAll(".reach")].map((host) => new ReachGrid(host)),
  timelines: [...document.querySelectorAll(".timeline")].map((host, n) => new Timeline(host, n)),
};
document.documentElement.dataset.ready = "yes";
