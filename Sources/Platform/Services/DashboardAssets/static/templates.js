// Reads the files of a stack into its form. As with the openstack client, each file goes to the service under the
// name by which the templates refer to it.
"use strict";

const MAX_TEMPLATE_BYTES = 512 * 1024;
const MAX_TEMPLATE_FILES = 500;
// After type, get_file or an entry of resource_registry, in YAML or JSON.
const REFERENCE = /(?:\b(?:type|get_file)|::[\w*]+)["']?\s*:\s+(?:"([^"\n]+)"|'([^'\n]+)'|([^\s,}\]]+))|"(?:type|get_file)":"([^"\n]+)"/g;

const isTemplate = ({ text }) => /(^|[{,]\s*)["']?heat_template_version["']?\s*:/m.test(text);
const isEnvironment = (file) => !isTemplate(file) && /\.(ya?ml|env|json)$/.test(file.path) &&
  /(^|^\s*")(parameters|parameter_defaults|resource_registry)"?\s*:/m.test(file.text);
const baseName = (path) => path.split("/").at(-1);

// Windows editors save UTF-16, which begins with a byte order mark.
async function readTemplateFile(file) {
  const path = file.webkitRelativePath || file.name;
  if (file.size > MAX_TEMPLATE_BYTES) return { path, text: "", problem: "is larger than 512 KiB" };
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()] ?? "utf-8";
  try {
    return { path, text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch {
    return { path, text: "", problem: "is not UTF-8 text" };
  }
}

// The chosen file that a name means: the one at that path, or else the only one with that base name.
function resolveFile(name, from, files) {
  const parts = from.split("/").slice(0, -1);
  for (const part of name.split("/")) part === ".." ? parts.pop() : part !== "." && parts.push(part);
  const alike = files.filter(({ path }) => baseName(path) === baseName(name));
  return alike.find(({ path }) => path === parts.join("/")) ?? (alike.length === 1 ? alike[0] : undefined);
}

// Pairs of a name and a file.
function referencesOf({ path, text }, files) {
  const names = [...text.replace(/^\s*#.*$/gm, "").matchAll(REFERENCE)].map((match) => match.slice(1).find(Boolean));
  return names.map((name) => [name, resolveFile(name, path, files)]).filter(([, file]) => file);
}

// `roots` and all that they refer to, by name.
function collectFiles(roots, files) {
  const [named, visited] = [new Map(), new Set(roots)];
  for (const source of visited) {
    for (const [name, file] of referencesOf(source, files)) {
      if (file.problem) throw new Error(`${file.path} ${file.problem}.`);
      if ((named.get(name) ?? file) !== file) throw new Error(`${name} means both ${named.get(name).path} and ${file.path}. Rename one.`);
      named.set(name, file);
      if (isTemplate(file)) visited.add(file);
    }
  }
  return named;
}

// The template and the environment are the files to which nothing refers. `main` settles it if there are several.
function useTemplateFiles(box, files, main) {
  const { template, environment } = box.closest("form").elements;
  const stored = JSON.parse(box.dataset.stored).map((name) => [name, resolveFile(name, "", files)]).filter(([, file]) => file);
  const referrers = [{ path: "", text: template.value }, ...files.filter((file) => isTemplate(file) || isEnvironment(file))];
  const referred = new Set([...stored, ...referrers.flatMap((file) => referencesOf(file, files))].map(([, file]) => file));
  const [templates, environments] = [isTemplate, isEnvironment].map((test) => files.filter((file) => test(file) && !referred.has(file)));
  if (!main && templates.length > 1) {
    const choices = templates.map((file) =>
      element("button", { type: "button", className: "link", onclick: () => showFiles(box, () => useTemplateFiles(box, files, file)) }, file.path));
    return [["Which is the main template?", ...choices]];
  }
  main ??= templates[0];
  const chosenEnvironment = environments.length === 1 ? environments[0] : undefined;
  const roots = [main ?? { path: "", text: template.value }, chosenEnvironment ?? { path: "", text: environment.value }];
  const named = collectFiles([...roots, ...stored.map(([, file]) => file).filter(isTemplate)], files);
  for (const [name, file] of stored) {
    if (file.problem) throw new Error(`${file.path} ${file.problem}.`);
    if (!named.has(name)) named.set(name, file);
  }
  if (main) template.value = main.text;
  if (chosenEnvironment) (environment.value = chosenEnvironment.text), (environment.closest("details").open = true);
  box.querySelector("[type=hidden]").value = named.size ? JSON.stringify(Object.fromEntries([...named].map(([name, { text }]) => [name, text]))) : "";
  const used = new Set([...roots, ...named.values()]);
  const unused = files.filter((file) => !used.has(file)).map(({ path, problem }) => (problem ? `${path} (${problem})` : path));
  return [
    main && [`Template: ${main.path}`],
    chosenEnvironment && [`Environment: ${chosenEnvironment.path}`],
    environments.length > 1 && ["Several files are environments, so none is used. Choose one, or enter it under More options."],
    named.size && [`Files: ${[...named.keys()].join(", ")}`],
    unused.length && [`Not used: ${unused.slice(0, 5).join(", ")}${unused.length > 5 ? ` and ${unused.length - 5} more` : ""}`],
  ].filter(Boolean);
}

async function showFiles(box, makeLines) {
  const list = box.querySelector("ul");
  try {
    list.replaceChildren(...(await makeLines()).map((line) => element("li", {}, ...line)));
  } catch (error) {
    list.replaceChildren(element("li", { className: "error" }, error.message));
  }
}

// A form that the server has sent back still has its files.
function listTemplateFiles(root) {
  for (const box of root.querySelectorAll(".files")) {
    const { value } = box.querySelector("[type=hidden]");
    if (value) showFiles(box, () => [[`Files: ${Object.keys(JSON.parse(value)).join(", ")}`]]);
  }
}

document.addEventListener("change", ({ target }) => {
  const box = target.closest(".files");
  if (!box || !target.files?.length) return;
  const files = [...target.files].filter((file) => !file.webkitRelativePath.includes("/.git/"));
  target.value = "";
  showFiles(box, async () => {
    if (files.length > MAX_TEMPLATE_FILES) throw new Error(`Choose at most ${MAX_TEMPLATE_FILES} files.`);
    // A file that was forgotten can be added to those chosen before.
    const read = await Promise.all(files.map(readTemplateFile));
    box.chosen = [...(box.chosen ?? []).filter((old) => !read.some(({ path }) => path === old.path)), ...read];
    box.earlier ??= JSON.parse(box.querySelector("[type=hidden]").value || "{}");
    const earlier = Object.entries(box.earlier).filter(([name]) => !resolveFile(name, "", box.chosen));
    return useTemplateFiles(box, [...box.chosen, ...earlier.map(([path, text]) => ({ path, text }))]);
  });
});

listTemplateFiles(document);
