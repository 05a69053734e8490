// @ts-nocheck: runs in the browser, whose types the project does not load.
const search = document.querySelector("search");
const input = search.querySelector("input");
const message = search.querySelector("p");
const list = search.querySelector("ul");
const shownResults = 50;

/** Returns an address or a VM ID as a number that is unique across the three kinds; undefined for other text. */
function numberOf(text) {
  if (/^\d+$/.test(text)) return BigInt(text);
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const bytes = text.split(".").map(BigInt);
    return bytes.some((byte) => byte > 255n) ? undefined : bytes.reduce((sum, byte) => sum * 256n + byte, 1n << 100n);
  }
  const [head, tail, ...rest] = text.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const zeros = tail ? Array(Math.max(0, 8 - head.length - tail.length)).fill("0") : [];
  const groups = [...head, ...zeros, ...(tail ?? [])];
  if (rest.length > 0 || groups.length !== 8 || !groups.every((group) => /^[0-9a-f]{1,4}$/.test(group))) return;
  return groups.reduce((sum, group) => sum * 65536n + BigInt(`0x${group}`), 1n << 100n);
}

/** Returns whether `10.0.0.0/24` or `first-last` contains a number. */
function contains(range, number) {
  const [, start, sign, end] = /^([0-9a-f.:]+)([/-])([0-9a-f.:]+)$/.exec(range) ?? [];
  const [first, last] = [start, end].map((text) => numberOf(text ?? ""));
  if (first === undefined || last === undefined) return false;
  if (sign === "-") return first <= number && number <= last;
  const hostBits = (start.includes(":") ? 128n : 32n) - last;
  return first >> hostBits === number >> hostBits;
}

const entries = JSON.parse(document.getElementById("index").textContent).map(([id, title, description]) => {
  const text = `${title} ${description}`.toLowerCase();
  return { id, title, description, text, name: title.toLowerCase(), words: text.split(" ") };
});

/** Returns a higher number for a better match, and 0 for none. */
function scoreOf({ name, words, text }, word) {
  // Addresses are often pasted as URLs, or with a port or a prefix length.
  const [, ipv6, ipv4] = /^(?:https?:\/\/)?(?:\[(.+)\]|([\d.]+))(?::\d+)?\/?$/.exec(word) ?? [];
  const number = numberOf(ipv6 ?? ipv4 ?? word.split("/")[0]);
  if (name === word) return 6;
  if (words.includes(word) || (number !== undefined && words.some((each) => numberOf(each) === number))) return 5;
  if (number !== undefined && contains(name, number)) return 4;
  if (name.includes(word)) return name.startsWith(word) ? 3 : 2;
  return text.includes(word) ? 1 : 0;
}

function showResults() {
  const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
  const found = (words.length > 0 ? entries : [])
    .map((entry) => ({ ...entry, score: words.reduce((product, word) => product * scoreOf(entry, word), 1) }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score);
  const total = found.length === 1 ? "1 match" : `${found.length || "No"} matches`;
  const limit = found.length > shownResults ? `; the first ${shownResults} are shown` : "";
  message.textContent = words.length > 0 ? total + limit : "";
  list.replaceChildren(...found.slice(0, shownResults).map(resultOf));
  search.classList.toggle("open", words.length > 0);
}

function resultOf({ id, title, description }) {
  const element = (tag, properties) => Object.assign(document.createElement(tag), properties);
  const link = element("a", { href: `#${id}` });
  link.append(element("b", { textContent: title }), " ", element("small", { textContent: description }));
  const item = element("li");
  item.append(link);
  return item;
}

let revealed;

/** Opens what hides an element, scrolls to it, and moves the focus there. */
function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  revealed = hash;
  if (!target) return;
  search.classList.remove("open");
  const details = target.closest("details");
  if (details) details.open = true;
  const focused = target === details ? details.firstElementChild : Object.assign(target, { tabIndex: -1 });
  focused.focus({ preventScroll: true });
  target.scrollIntoView({ block: target.matches("tr, li") ? "center" : "start" });
}

input.addEventListener("input", showResults);
input.addEventListener("focus", showResults);

search.addEventListener("keydown", (event) => {
  const stops = [input, ...list.querySelectorAll("a")];
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step) stops.at((stops.indexOf(event.target) + step) % stops.length).focus();
  else if (event.key === "Enter" && event.target === input) stops[1]?.click();
  else if (event.key === "Escape") {
    input.value = "";
    input.focus();
    showResults();
  } else return;
  event.preventDefault();
});

// Typing anywhere starts a search. A space still scrolls, or opens a cluster.
document.addEventListener("keydown", (event) => {
  if (event.target === input || event.ctrlKey || event.metaKey || event.altKey || !/^\S$/.test(event.key)) return;
  if (event.key === "/") event.preventDefault();
  input.focus();
  if (!list.contains(event.target)) input.select();
});

document.addEventListener("focusin", ({ target }) => search.contains(target) || search.classList.remove("open"));

document.addEventListener("click", (event) => {
  const link = event.target.closest("a");
  if (!search.contains(event.target)) search.classList.remove("open");
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
  // The browser would not open a cluster, nor report a link to the current place.
  event.preventDefault();
  location.hash = link.hash;
  reveal(link.hash);
});

addEventListener("hashchange", () => location.hash === revealed || reveal(location.hash));
search.hidden = false;
reveal(location.hash);
