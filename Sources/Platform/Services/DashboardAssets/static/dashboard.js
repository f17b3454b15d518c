// Dialogs, menus and live updates. The server renders every page; this only moves its HTML into place.
"use strict";

const main = document.getElementById("main");
const dialog = document.getElementById("dialog");
const csrfToken = document.querySelector("#post input").value;

function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

// An error stays until it is clicked.
function toast(text, isError = false) {
  const node = element("div", { className: isError ? "toast bad" : "toast", onclick: () => node.remove() }, text);
  document.getElementById("toasts").append(node);
  if (!isError) setTimeout(() => node.remove(), 6000);
}

// An idle request is one that the user did not cause. It does not keep the session alive.
async function send(url, { isIdle, ...options } = {}) {
  const headers = { "X-Requested-With": isIdle ? "idle" : "fetch", "X-CSRF-Token": csrfToken };
  const response = await fetch(url, { ...options, headers });
  if (response.status === 401) location.reload();
  return response;
}

async function parse(response) {
  const text = await response.text();
  if (!response.headers.get("Content-Type")?.startsWith("text/html")) throw new Error(text || response.statusText);
  return localizeTimes(new DOMParser().parseFromString(text, "text/html"));
}

function localizeTimes(page) {
  for (const time of page.querySelectorAll("time")) {
    const date = new Date(time.dateTime);
    time.title = date.toLocaleString([], { dateStyle: "medium", timeStyle: "long" });
    if ("local" in time.dataset) time.textContent = date.toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  }
  return page;
}

// Changes only what differs, so that focus, selection and scrolling survive.
function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName || old.dataset?.key !== fresh.dataset?.key) return old.replaceWith(fresh);
  if (old.isEqualNode(fresh) || old.matches?.("[data-keep]")) return;
  if (old.nodeType !== Node.ELEMENT_NODE) return old.replaceWith(fresh);
  // What the user has unfolded stays open.
  for (const { name } of [...old.attributes]) if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const [olds, freshes] = [[...old.childNodes], [...fresh.childNodes]];
  // An open console stays where it is, whatever appears or disappears above it.
  const [kept, place] = [olds, freshes].map((nodes) => nodes.findIndex((node) => node.matches?.("[data-keep]")));
  if (kept >= 0 && place >= 0 && kept !== place) {
    olds.slice(0, kept).forEach((child) => child.remove());
    return olds[kept].before(...freshes.slice(0, place));
  }
  freshes.forEach((child, index) => (olds[index] ? morph(olds[index], child) : old.append(child)));
  olds.slice(freshes.length).forEach((child) => child.remove());
}

const isInUse = () => document.querySelector("main :popover-open, main td :checked, main .changed") || !getSelection().isCollapsed;

async function refresh() {
  const response = await send(location.href, { isIdle: true });
  const page = await parse(response);
  if ((response.ok || response.status === 404) && !isInUse()) morph(main, page.getElementById("main"));
}

async function keepFresh() {
  while (main.dataset.refresh) {
    await new Promise((resolve) => setTimeout(resolve, main.dataset.refresh * 1000));
    // A restarting server is tried again.
    if (!document.hidden && !isInUse()) await refresh().catch(() => {});
  }
}

// Typing in a form or a console, and a long upload, are use although they load no page.
let isUsed = false;
for (const type of ["keydown", "pointerdown", "input", "wheel"]) addEventListener(type, () => (isUsed = true), { capture: true, passive: true });

async function reportUse() {
  if (!isUsed && !Transfer.active.size) return;
  isUsed = false;
  await send("/dashboard/session").catch(() => (isUsed = true));
}

function showDialog(page) {
  dialog.replaceChildren(page.querySelector("[data-content]"));
  if (!dialog.open) dialog.showModal();
  listTemplateFiles(dialog);
  const first = dialog.querySelector("[aria-invalid], .changes") ?? dialog.querySelector(".field :is(input, select, textarea), [data-cancel]");
  first?.focus();
  if (first?.type === "text") first.select();
}

async function openDialog(url) {
  showDialog(await parse(await send(url)));
}

async function submit(form, button) {
  const body = new URLSearchParams();
  for (const [name, value] of new FormData(form)) body.append(name, value.name ?? value);
  let response = await send(button?.getAttribute("formaction") ?? form.getAttribute("action"), { method: "POST", body });
  if (response.status === 202) response = await continueAction(response, body);
  if (!response) return;
  if (response.status !== 204) return showDialog(await parse(response));
  const upload = response.headers.get("X-Upload");
  if (upload) {
    dialog.close();
    refresh();
    return uploadFormFile(upload, form.querySelector("[type=file]").files[0]);
  }
  // The next page would cancel uploads that are under way.
  if (Transfer.active.size) return dialog.close(), refresh();
  location.assign(response.headers.get("Location"));
}

const report = (error) => toast(error.message, true);

document.addEventListener("submit", (event) => {
  const [form, button] = [event.target, event.submitter];
  if (form.role === "search") return;
  event.preventDefault();
  document.querySelector(".menu:popover-open")?.hidePopover();
  if (form.classList.contains("rows")) {
    return openDialog(`${form.getAttribute("action")}?${new URLSearchParams(new FormData(form, button))}`).catch(report);
  }
  if (button) button.disabled = true;
  submit(form, button).catch(report).finally(() => button && (button.disabled = false));
});

const clickHandlers = {
  "a[data-dialog]"(link) {
    const menu = link.closest("[popover]");
    menu?.hidePopover();
    // The focus returns there when the dialog closes.
    if (menu) buttonOf(menu).focus();
    openDialog(link.href).catch(report);
  },
  "dialog [data-cancel]"(link) {
    // Closing would show the form that has been sent, ready to be sent again.
    if (dialog.querySelector("[data-changed]") && main.querySelector("form[data-content]")) location.assign(link.href);
    else dialog.close();
  },
  "[data-example]"(button) {
    button.closest(".field").querySelector("textarea").value = button.dataset.example;
  },
  "[data-copy]"(button) {
    button.closest(".field").querySelector("textarea").select();
    // The clipboard API is missing on pages without TLS.
    if (document.execCommand("copy")) button.textContent = "Copied";
  },
  "[data-copy-command]"(button) {
    getSelection().selectAllChildren(button.parentNode.querySelector("code"));
    if (!document.execCommand("copy")) return;
    getSelection().removeAllRanges();
    toast("Copied the command.");
  },
  "[data-save]"(button) {
    const text = button.closest(".field").querySelector("textarea").value;
    element("a", { href: URL.createObjectURL(new Blob([text])), download: button.dataset.save }).click();
  },
  "#theme"() {
    const root = document.documentElement;
    const isDark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
    localStorage.setItem("theme", (root.dataset.theme = isDark ? "light" : "dark"));
  },
};

document.addEventListener("click", (event) => {
  if (event.ctrlKey || event.metaKey) return;
  for (const [selector, handle] of Object.entries(clickHandlers)) {
    const target = event.target.closest(selector);
    if (target) return event.preventDefault(), handle(target);
  }
});

const buttonOf = (menu) => document.querySelector(`[popovertarget="${menu.id}"]`);

// Arrow keys move through an open menu.
document.addEventListener("keydown", (event) => {
  const items = [...document.querySelectorAll(".menu:popover-open > :is(a, button)")];
  const index = items.indexOf(document.activeElement);
  const next = { ArrowDown: (index + 1) % items.length, ArrowUp: Math.max(index, 0) - 1, Home: 0, End: -1 }[event.key];
  if (!items.length || next === undefined) return;
  event.preventDefault();
  items.at(next).focus();
});

// A filter applies as soon as it is chosen with the mouse. Arrow keys pass through other choices first.
let isUsingKeys = false;
addEventListener("keydown", ({ key }) => (isUsingKeys = key !== "Enter"), true);
addEventListener("pointerdown", () => (isUsingKeys = false), true);

document.addEventListener("change", ({ target }) => {
  if (target.matches(".tools select")) isUsingKeys ? target.form.classList.add("changed") : target.form.submit();
  if (!target.matches("[data-all]")) return;
  for (const box of target.form.querySelectorAll("td [type=checkbox]")) box.checked = target.checked;
});

// Puts a menu below its button, or wherever else it fits.
document.addEventListener("beforetoggle", ({ target: menu, newState }) => {
  if (newState !== "open" || !menu.matches(".menu")) return;
  const button = buttonOf(menu).getBoundingClientRect();
  Object.assign(menu.style, { display: "block", inset: "0 auto auto 0", margin: 0 });
  const [width, height] = [menu.offsetWidth, menu.offsetHeight];
  const left = button.left < innerWidth / 2 ? Math.min(button.left, innerWidth - width - 8) : button.right - width;
  const top = Math.min(button.bottom + 4, innerHeight - height - 8);
  Object.assign(menu.style, { display: "", left: `${Math.max(8, left)}px`, top: `${Math.max(8, top)}px` });
}, true);

dialog.addEventListener("close", () => {
  if (dialog.querySelector("[data-changed]") && main.dataset.refresh) refresh();
  dialog.replaceChildren();
});

for (const node of document.querySelectorAll(".toast")) setTimeout(() => node.remove(), 6000);
localizeTimes(document);
setInterval(reportUse, 60_000);
keepFresh();
