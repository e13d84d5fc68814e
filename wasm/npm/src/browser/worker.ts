// The owner's worker, which has the files and may also run the node. It is idle until its tab has the store's lock.
import type { Connection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import type { Disk } from "../disk.ts";
import { startEngine } from "../engine.ts";
import { nextTurn } from "../environment.ts";
import { explainFailure, lacksSpace, OUT_OF_SPACE, storageDenied } from "./errors.ts";
import { fileHandle, openAccess, whenClosed } from "./handles.ts";
import { openDirectory } from "./names.ts";
import { openFileSystem } from "./opfs.ts";
import { Owner } from "./owner.ts";
import {
  type Announcement,
  clientName,
  type DiskMessage,
  type FromWorker,
  findClients,
  MAX_FILE_BYTES_IN_PAGE,
  PROTOCOL_VERSION,
  type Serve,
  storeNames,
  type ToWorker,
} from "./protocol.ts";

/** Everything that must stay open, and therefore must not be garbage collected, until the worker is terminated. */
const held: unknown[] = [];

/** The module arrives on its own, so that the files can be opened while it is downloaded. */
const compiled = deferred<WebAssembly.Module>();

/** Resolves if the node fails. It answers no calls after that. */
const failed = deferred<void>();

/** Resolves if the files are open for the node in the page. */
const pageFiles = deferred<Files>();

/** Resolves when the page has no node, and this worker is to run one. */
const handedOver = deferred<Serve>();

/** Resolves when this worker serves the clients. */
const started = deferred<Owner>();

let serving: { client: string; owner: Owner; node: Connection } | undefined;

type Files = Awaited<ReturnType<typeof openFileSystem>>;

/** Copying a large batch would block the page, but transferring a small one takes longer than copying it. */
function post(message: FromWorker): void {
  if (message.type === "batch" && message.messages.length > 1 << 16)
    postMessage(message, { transfer: [message.messages.buffer] });
  else postMessage(message);
}

addEventListener("message", ({ data }: MessageEvent<ToWorker>) => {
  if (data.type === "disk") operate(data).catch(stop);
  else if (data.type === "batch") serving?.owner.receive(serving.client, data);
  else if (data.type === "module") compiled.resolve(data.module);
  else if (data.type === "start") start(data.directory).catch(stop);
  else if (data.type === "recovered") void pageFiles.promise.then((files) => files.endStart());
  else if (data.type === "probe") post(data);
  else if (data.type === "serve") handedOver.resolve(data);
  else close().then(() => stop(), stop);
});

async function operate({ id, bytes }: DiskMessage): Promise<void> {
  const { disk } = await pageFiles.promise;
  post({ type: "disk", id, bytes: await disk(bytes) });
}

async function close(): Promise<void> {
  await Promise.race([serving?.owner.leave(serving.client), failed.promise]);
  await serving?.node.close();
}

/** Opens the files, and lets the page use them if its node may run. */
async function start(directoryName: string): Promise<void> {
  const names = storeNames(directoryName);
  // Until this returns, the previous owner's worker might still answer the clients' requests to join.
  const { directory, lock } = await lockDirectory(names.directory);
  const announcements = new BroadcastChannel(names.channel);
  // Clients learn now that the previous owner is gone, and keep their new calls until they are welcomed.
  const neededByOthers = deferred<void>();
  announcements.onmessage = ({ data }: MessageEvent<Announcement>) => {
    const isOwnCall = data.type === "call" && data.version === PROTOCOL_VERSION;
    if (data.type !== "join" && !isOwnCall) return;
    neededByOthers.resolve();
    void started.promise.then((owner) =>
      data.type === "join" ? owner.join(data) : owner.sendOwnCall(data.call),
    );
  };
  announcements.postMessage({ type: "elected" } satisfies Announcement);

  const restart = (reason: string) =>
    announcements.postMessage({ type: "restart", reason } satisfies Announcement);
  const [files, { clients, freesLocks }] = await Promise.all([
    openFileSystem(directory, lock, { onSpace: () => restart("there is space for writes again") }),
    findClients(names.channel),
  ]);
  const isForPage = clients.length <= 1 && (await files.size()) <= MAX_FILE_BYTES_IN_PAGE;
  post({ type: "opened", isForPage, freesLocks });
  if (isForPage) {
    pageFiles.resolve(files);
    void neededByOthers.promise.then(() => post({ type: "shared" }));
  }

  started.resolve(await serve(await handedOver.promise, files, names.channel, restart));
}

/** Runs the node, and welcomes the owner's own client. */
async function serve(
  { options, join }: Serve,
  files: Files,
  channel: string,
  restart: (reason: string) => void,
): Promise<Owner> {
  const fail = (error: Error) => {
    failed.resolve();
    if (lacksSpace(error)) restart(OUT_OF_SPACE);
    else stop(error);
  };
  const [module, fileBytes, { clients, freesLocks }] = await Promise.all([
    compiled.promise,
    files.size(),
    findClients(channel),
  ]);
  files.beginStart();
  const node = await startEngine(
    {
      module,
      options: { ...options, freesLocks },
      disk: admittingCalls(files.disk),
      fileBytes,
    },
    { reply: (id, reply) => serving?.owner.reply(id, reply), fail },
  );
  files.endStart();

  const owner = new Owner(node, join.options, clients);
  // A client releases its lock when it closes, or when its tab dies.
  for (const client of clients)
    void navigator.locks.request(clientName(client), () => owner.stopAwaiting(client));
  serving = { client: join.client, owner, node };
  owner.join(join, { postMessage: post });
  return owner;
}

/**
 * Returns the directory of a store. The Web Lock belongs to the tab, whose worker may outlive it for a moment. So
 * each worker also keeps a file open, which excludes others until it can write no more.
 */
async function lockDirectory(name: string) {
  const directory = await openDirectory(name);
  const file = await fileHandle(directory, "lock");
  if (!file.move || !("createSyncAccessHandle" in file))
    throw storageDenied("files can't be renamed or written in place");

  const lock = await whenClosed(() => openAccess(file));
  held.push(lock);
  return { directory, lock };
}

/**
 * A flush blocks the worker. This lets in the calls that have arrived meanwhile, so that they share the next one. A lone
 * caller would only lose time by it.
 */
function admittingCalls(disk: Disk): Disk {
  return (operations) => {
    const results = disk(operations);
    if (!serving?.owner.hasConcurrentCalls) return results;
    return new Promise((resolve) => nextTurn(() => resolve(results)));
  };
}

function stop(cause?: unknown): void {
  const error = cause === undefined ? undefined : explainFailure(cause);
  post({ type: "stopped", ...(error && { error: { name: error.name, message: error.message } }) });
}
