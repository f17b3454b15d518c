// Long work with progress: uploading files and folders into a bucket or the file of a form, and deleting folders.
"use strict";

const PART_BYTES = 16 * 2 ** 20;
const MULTIPART_FROM = 2 * PART_BYTES;
const MAX_PARTS = 10000;
const PARALLEL_FILES = 3;

// A batch of uploads with its progress bar.
class Transfer {
  static active = new Set();
  requests = new Set();
  isCancelled = false;

  constructor(title, bytes) {
    this.bar = element("progress", bytes === undefined ? {} : { max: bytes || 1, value: 0 });
    const cancel = element("button", { className: "link", onclick: () => this.cancel() }, "Cancel");
    this.node = element("div", { className: "toast" }, title, this.bar, cancel);
    document.getElementById("toasts").append(this.node);
    Transfer.active.add(this);
  }

  // Unlike fetch, XMLHttpRequest reports the progress of an upload.
  put(url, body) {
    return new Promise((resolve, reject) => {
      if (this.isCancelled) return reject(new Error("Cancelled."));
      const request = new XMLHttpRequest();
      let sent = 0;
      request.upload.onprogress = ({ loaded }) => {
        this.bar.value += loaded - sent;
        sent = loaded;
      };
      request.onloadend = () => {
        this.requests.delete(request);
        if (request.status >= 200 && request.status < 300) return resolve(request.responseText);
        this.bar.value -= sent;
        const error = new Error(this.isCancelled ? "Cancelled." : request.responseText || "The connection was lost.");
        reject(Object.assign(error, { isTemporary: !this.isCancelled && [0, 503].includes(request.status) }));
      };
      this.requests.add(request);
      request.open("PUT", url);
      request.setRequestHeader("X-Requested-With", "XMLHttpRequest");
      request.setRequestHeader("X-CSRF-Token", csrfToken);
      request.send(body);
    });
  }

  async putWithRetries(url, body) {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.put(url, body);
      } catch (error) {
        if (!error.isTemporary || attempt === 4) throw error;
        await new Promise((resolve) => setTimeout(resolve, attempt * 1000));
      }
    }
  }

  cancel() {
    this.isCancelled = true;
    for (const request of this.requests) request.abort();
  }

  end() {
    Transfer.active.delete(this);
    this.node.remove();
    return refresh();
  }
}

async function uploadFormFile(url, file) {
  const transfer = new Transfer(`Uploading ${file.name}`, file.size);
  try {
    await transfer.put(url, file);
    toast(`Uploaded ${file.name}.`);
  } catch (error) {
    if (transfer.isCancelled) toast(`Cancelled the upload of ${file.name}.`);
    else toast(`${file.name} was not uploaded: ${error.message}`, true);
    // The server removes the empty resource once it has noticed.
    setTimeout(refresh, 1000);
  }
  await transfer.end();
}

// The server deletes or restores some objects in each request, and says where to go on. Returns its last response, unless cancelled.
async function continueAction(response, body) {
  const transfer = new Transfer("Working");
  dialog.close();
  try {
    for (let count = 0; response.status === 202; ) {
      const { changed, verb, next } = await response.json();
      const progress = `${(count += changed).toLocaleString("en")} objects`;
      if (transfer.isCancelled) return toast(`Stopped after ${verb === "Deleted" ? "deleting" : "restoring"} ${progress}.`);
      transfer.node.firstChild.data = `${verb} ${progress} so far`;
      response = await send(next, { method: "POST", body });
    }
    return response;
  } finally {
    await transfer.end();
  }
}

async function uploadObject(transfer, id, file) {
  const url = (query) => `/dashboard/upload?${new URLSearchParams({ id, type: file.type, ...query })}`;
  if (file.size < MULTIPART_FROM) return transfer.putWithRetries(url(), file);
  async function step(query, form) {
    const response = await send(url(query), { method: "POST", body: new URLSearchParams(form) });
    if (!response.ok) throw Object.assign(new Error(await response.text()), { status: response.status });
    return response.json();
  }
  let begun;
  try {
    begun = await step({ step: "begin" });
  } catch (error) {
    // Some containers have names that the S3 API refuses.
    if (error.status === 400) return transfer.putWithRetries(url(), file);
    throw error;
  }
  const { upload } = begun;
  if (begun.created_key) toast("An access key was created for the multipart upload. It is listed under API access.");
  const [size, etags] = [Math.max(PART_BYTES, Math.ceil(file.size / MAX_PARTS)), []];
  try {
    for (let start = 0; start < file.size; start += size) {
      const response = await transfer.putWithRetries(url({ upload, part: etags.length + 1 }), file.slice(start, start + size));
      etags.push(JSON.parse(response).etag);
    }
    await step({ step: "complete", upload }, { etags });
  } catch (error) {
    await step({ step: "abort", upload }).catch(() => {});
    throw error;
  }
}

// `files` are pairs of a path and a file.
async function uploadFiles(folder, files) {
  if (!files.length) return;
  const what = files.length === 1 ? files[0][0] : `${files.length} files`;
  const transfer = new Transfer(`Uploading ${what}`, files.reduce((sum, [, file]) => sum + file.size, 0));
  const [queue, failures] = [files.values(), []];
  async function work() {
    for (const [path, file] of queue) {
      if (transfer.isCancelled) failures.push(`${path}: Cancelled.`);
      else await uploadObject(transfer, folder + path, file).catch((error) => failures.push(`${path}: ${error.message}`));
    }
  }
  await Promise.all(Array.from({ length: PARALLEL_FILES }, work));
  if (failures.length) toast([`${failures.length} of ${files.length} not uploaded.`, ...failures.slice(0, 5)].join("\n"), true);
  else toast(`Uploaded ${what}.`);
  await transfer.end();
}

async function filesOf(entry) {
  if (entry.isFile) return [[entry.fullPath.slice(1), await new Promise((resolve, reject) => entry.file(resolve, reject))]];
  const [reader, files] = [entry.createReader(), []];
  // A directory is read in batches.
  for (let batch; (batch = await new Promise((resolve, reject) => reader.readEntries(resolve, reject))).length; ) {
    files.push(await Promise.all(batch.map(filesOf)));
  }
  return files.flat(2);
}

const currentFolder = () => document.querySelector("[data-folder]")?.dataset.folder;

// Chooses the format of an image by its first bytes, and its name by the file's.
async function describeImage(form, file) {
  const [name, format] = [form.elements.namedItem("name"), form.elements.namedItem("disk_format")];
  if (name && !name.value) name.value = file.name.replace(/\.[^.]+$/, "");
  const start = await file.slice(0, 4).text();
  if (!format) return;
  const known = Object.entries({ QFI: "qcow2", KDMV: "vmdk", vhdx: "vhdx" }).find(([magic]) => start.startsWith(magic));
  format.value = known?.[1] ?? file.name.match(/\.(iso|vdi|vhd)$/)?.[1] ?? "raw";
}

document.addEventListener("change", ({ target }) => {
  if (target.type !== "file" || !target.files.length || target.closest(".files")) return;
  if (target.form) return describeImage(target.form, target.files[0]);
  uploadFiles(currentFolder(), [...target.files].map((file) => [file.webkitRelativePath || file.name, file]));
  target.value = "";
});

for (const type of ["dragover", "dragleave", "drop"]) {
  document.addEventListener(type, async (event) => {
    if (!currentFolder() || dialog.open || !event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    document.body.classList.toggle("dragging", type === "dragover");
    if (type !== "drop") return;
    const found = [...event.dataTransfer.items].filter((item) => item.kind === "file").map((item) => {
      const [entry, file] = [item.webkitGetAsEntry(), item.getAsFile()];
      return entry ? filesOf(entry) : [[file.name, file]];
    });
    Promise.all(found).then((files) => uploadFiles(currentFolder(), files.flat())).catch(report);
  });
}

addEventListener("beforeunload", (event) => Transfer.active.size && event.preventDefault());
