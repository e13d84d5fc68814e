import type { Connection, Listener } from "../connection.ts";
import { type Deferred, deferred } from "../deferred.ts";
import { CallKind } from "../encode.ts";
import { StoreError, UnavailableError } from "../errors.ts";
import { readMessages } from "../framing.ts";
import { formatOptions, type NodeOptions } from "../options.ts";
import { Candidate } from "./candidate.ts";
import {
  checkStorage,
  DestroyedError,
  errorName,
  type StartedWorker,
  startWorker,
  storageError,
} from "./errors.ts";
import { isMissing, readIdentity, storesDirectory, whenClosed } from "./handles.ts";
import { followLifecycle } from "./lifecycle.ts";
import { holdLock } from "./locks.ts";
import { findDirectory, isTaken } from "./names.ts";
import { Presence } from "./presence.ts";
import {
  type Announcement,
  BatchWriter,
  holdersLock,
  type Join,
  PROTOCOL_VERSION,
  type StoreNames,
  storeNames,
  type ToClient,
} from "./protocol.ts";

export interface SharedOptions {
  name: string;
  /** `dir`, `allowUnlocked`, and `freesLocks` are ignored. */
  options: NodeOptions;
  /** Returns the compiled node.wasm. */
  module(): Promise<WebAssembly.Module>;
  /** Starts a worker that runs worker.ts. */
  worker(): Worker;
}

/** A client's link to one node. That of a node in the page has no ID, because no messages pass. */
interface Session {
  id?: string;
  send(id: number, call: Uint8Array): void;
  /** Asks for a sign of life. */
  probe(): void;
}

/** How long the owner may be silent while a client waits. It is counted in ticks, so a tab's own pauses don't count. */
const STALL_SECONDS = 15;

/** The ID of a call that only asks for a sign of life. */
const PROBE_ID = 0;

/** The calls that survive a stall. All others fail then, so they must not be sent afterwards. */
const LASTING_CALLS: unknown[] = [
  CallKind.watch,
  CallKind.next,
  CallKind.cancel,
  CallKind.hold,
  CallKind.release,
];

const OWNER_GONE = "the tab that owned the store has gone";
const CACHED = "the page was in the back/forward cache";
const DESTROYED = "the store was destroyed";
const CLEARED = "the store was deleted when the site's data was cleared: open it again to get an empty one";

function stalled(): UnavailableError {
  return new UnavailableError(
    `the tab that owns the store has not responded for ${STALL_SECONDS} seconds: ` +
      "dismiss any dialog there, or if it is paused or frozen, close it",
  );
}

/** A connection to a store that tabs share, as described in protocol.ts. */
export class SharedConnection implements Connection {
  readonly #setup: SharedOptions;
  readonly #names: StoreNames;
  readonly #listener: Listener;
  readonly #ended = new AbortController();
  readonly #announcements: BroadcastChannel;
  readonly #module: Promise<WebAssembly.Module>;
  #presence: Presence;
  /** The result of `readIdentity` for the store that `open` has returned. */
  #identity: string | undefined;
  #candidate: Candidate | undefined;
  #attempt = 0;
  /** The current session, or undefined from the end of one owner until the welcome of the next. */
  #session: Session | undefined;
  /** The reason that the listener will be given when the current session ends. */
  #endReason = OWNER_GONE;
  /** The calls that wait for a session. */
  #unsent: [id: number, call: Uint8Array][] = [];
  /** The IDs of the calls without any reply. */
  readonly #unanswered = new Set<number>();
  /** Whether no call was unanswered when the next batch was begun. */
  #wasIdle = false;
  /** The number of ticks for which this tab has waited without a sign of life from the owner. */
  #silentSeconds = 0;
  /** The calls of `open` and `restart` that wait for the next session. */
  readonly #waiting: Deferred<void>[] = [];
  #isOpen = false;

  /** Resolves once an owner serves this tab, which may be the tab itself. */
  static async open(setup: SharedOptions, listener: Listener): Promise<SharedConnection> {
    checkStorage();
    // The download, the worker, and the first use of OPFS are all slow. A failed download is reported below.
    const module = setup.module();
    module.catch(() => {});
    const worker = startWorker(setup.worker);
    const directory = await findDirectory(setup.name, { create: true });
    const connection = new SharedConnection(setup, directory, module, listener);
    const welcomed = connection.#nextSession();
    connection.#start(worker);
    // Another tab may serve this one first, but a tab that could not take over must say so now.
    await Promise.all([welcomed, connection.#module]);
    connection.#identity = await readIdentity(directory);
    connection.#ended.signal.throwIfAborted();
    connection.#isOpen = true;
    return connection;
  }

  private constructor(
    setup: SharedOptions,
    directory: string,
    module: Promise<WebAssembly.Module>,
    listener: Listener,
  ) {
    this.#setup = setup;
    this.#names = storeNames(directory);
    this.#listener = listener;
    this.#module = module;
    this.#announcements = new BroadcastChannel(this.#names.channel);
    this.#presence = this.#newPresence();
  }

  send(id: number, call: Uint8Array): void {
    if (call[0] !== CallKind.next && call[0] !== CallKind.cancel) {
      if (this.#unanswered.size === 0) {
        this.#silentSeconds = 0;
        this.#wasIdle = true;
      }
      this.#unanswered.add(id);
    }
    if (this.#session) this.#session.send(id, call);
    else this.#unsent.push([id, call]);
  }

  /** Makes the owner close the node, and resolves once that has been recovered from its files. */
  restart(): Promise<void> {
    if (this.#ended.signal.aborted) return Promise.reject(this.#ended.signal.reason);
    this.#endReason = "the node was restarted";
    if (this.#candidate?.isOwner) void this.#stepDown();
    else if (this.#session) this.#announce({ type: "restart", reason: this.#endReason });
    return this.#nextSession();
  }

  async close(holders?: Promise<unknown>): Promise<void> {
    if (holders) {
      const ended = new AbortController();
      void holders.then(() => ended.abort());
      await holdLock(holdersLock(this.#names.channel), "shared", ended.signal).catch(() => {}); // they may end first
    }
    if (this.#ended.signal.aborted) return;
    const closed = this.#candidate?.resign();
    this.#end(new UnavailableError("the store is closed"));
    const error = await closed;
    if (error) throw error;
  }

  sendAfterClose(call: Uint8Array): void {
    const channel = new BroadcastChannel(this.#names.channel);
    channel.postMessage({ type: "call", version: PROTOCOL_VERSION, call } satisfies Announcement);
    channel.close();
  }

  #start(worker: StartedWorker): void {
    const { signal } = this.#ended;
    this.#candidate = this.#newCandidate(worker);
    this.#announcements.onmessage = ({ data }: MessageEvent<Announcement>) => this.#hear(data);
    const ticker = setInterval(() => this.#tick(), 1000);
    signal.addEventListener("abort", () => clearInterval(ticker));

    followLifecycle(
      {
        unload: () => this.#unload(),
        freeze: () => this.#withdraw(),
        resume: () => this.#requeue(),
        enterCache: () => this.#enterCache(),
        leaveCache: () => this.#leaveCache(),
      },
      signal,
    );
    this.#arrive().catch((error) => this.#fail(error));
  }

  #newPresence(): Presence {
    return new Presence(this.#names, {
      message: (message) => this.#receive(message),
      destroyed: () => this.#fail(new DestroyedError(DESTROYED)),
    });
  }

  /** Becomes one of the store's clients, which waits both for a session and for the owner's lock. */
  async #arrive(): Promise<void> {
    const presence = this.#presence;
    await presence.arrive(!this.#isOpen, () => this.#checkIdentity());
    if (!presence.isPresent) return;

    if (this.#candidate) this.#candidate.enqueue(this.#names.ownerLock);
    else this.#requeue();
    this.#announce(this.#joinRequest());
  }

  /** Throws if the store that was opened is certainly gone, even if another one has taken its name. */
  async #checkIdentity(): Promise<void> {
    if (!this.#identity) return;
    const identity = await readIdentity(this.#names.directory);
    if (identity !== undefined && identity !== this.#identity) throw new DestroyedError(DESTROYED);
  }

  #announceLeaving(): void {
    if (this.#candidate?.isOwner) this.#announce({ type: "left" });
  }

  /** A frozen tab would keep the owner's lock, or get it, without serving anybody. */
  #withdraw(): void {
    this.#announceLeaving();
    const wasOwner = this.#candidate?.isOwner;
    this.#candidate?.terminate();
    this.#candidate = undefined;
    if (wasOwner) this.#endSession();
  }

  /**
   * WebKit rejects the Web Locks of a page that it unloads, which mustn't look like `destroy`. If that error ended a
   * top-level await, WebKit would spin forever, and keep the store's files and locks from the other tabs.
   */
  #unload(): void {
    this.#announceLeaving();
    this.#presence.leave();
  }

  #enterCache(): void {
    this.#endReason = CACHED;
    this.#listener.leave?.(CACHED);
    this.#withdraw();
    this.#presence.leave();
  }

  #leaveCache(): void {
    this.#presence.end();
    this.#presence = this.#newPresence();
    this.#endSession();
    this.#arrive().catch((error) => this.#fail(error));
  }

  #newCandidate(worker: StartedWorker): Candidate {
    const { directory } = this.#names;
    return new Candidate(
      { directory, options: this.#setup.options, module: this.#module, ...worker },
      {
        elected: () => this.#endSession(),
        serveInPage: (node) => this.#beginSession(node),
        reply: (id, reply) => this.#reply(id, reply),
        endInPage: () => this.#endSession(true),
        message: (message) => this.#receive(message),
        alive: () => (this.#silentSeconds = 0),
        restart: (reason) => {
          this.#endReason = reason;
          void this.#stepDown();
        },
        fail: (error) => this.#fail(error),
      },
    );
  }

  #requeue(): void {
    if (this.#candidate || !this.#presence.isPresent) return;
    try {
      this.#candidate = this.#newCandidate(startWorker(this.#setup.worker));
      this.#candidate.enqueue(this.#names.ownerLock);
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  async #stepDown(): Promise<void> {
    const candidate = this.#candidate;
    await candidate?.resign(); // if closing fails, the next owner recovers as after a crash
    if (candidate !== this.#candidate || this.#ended.signal.aborted) return;
    this.#candidate = undefined;
    this.#endSession();
    this.#requeue();
  }

  /** Asks for a new session, in case the current one belongs to an owner that has gone unnoticed. */
  #rejoin(reason: string): void {
    if (this.#candidate?.isOwner) return;
    this.#endReason = reason;
    this.#announce(this.#endSession());
  }

  /** Ends the session if there is one, and returns the request for the next. */
  #endSession(isOrderly = false): Join {
    this.#attempt++;
    this.#silentSeconds = 0;
    if (this.#session) {
      this.#session = undefined;
      this.#unanswered.clear();
      if (this.#isOpen) this.#listener.reset(isOrderly ? undefined : new UnavailableError(this.#endReason));
    }
    return this.#joinRequest();
  }

  #joinRequest(): Join {
    return {
      type: "join",
      version: PROTOCOL_VERSION,
      client: this.#presence.client,
      attempt: this.#attempt,
      options: formatOptions(this.#setup.options),
    };
  }

  #announce(announcement: Announcement): void {
    if (this.#presence.isPresent) this.#announcements.postMessage(announcement);
  }

  #hear(announcement: Announcement): void {
    const isOwner = this.#candidate?.isOwner;
    if (announcement.type === "elected" && !isOwner) this.#announce(this.#endSession());
    if (announcement.type === "left" && !isOwner) this.#endSession();
    if (announcement.type === "cleared") this.#fail(new DestroyedError(CLEARED));
    if (announcement.type === "restart") {
      this.#endReason = announcement.reason;
      if (isOwner) void this.#stepDown();
    }
    if (announcement.type === "call" && !this.#session) {
      // Between two owners, nobody else might have been listening.
      this.#nextSession().then(
        () => this.#announce(announcement),
        () => {},
      );
    }
  }

  #nextSession(): Promise<void> {
    const waiter = deferred<void>();
    this.#waiting.push(waiter);
    this.#silentSeconds = 0;
    return waiter.promise;
  }

  #receive(message: ToClient): void {
    if (this.#ended.signal.aborted) return;
    if (message.type === "batch") {
      if (message.session !== this.#session?.id) return;
      this.#silentSeconds = 0;
      readMessages(message.messages, (id, reply) => this.#reply(id, reply));
    } else if (message.type === "farewell") {
      if (message.session === this.#session?.id) this.#announce(this.#endSession(true));
    } else if (message.attempt === this.#attempt && !this.#session) {
      if (message.type === "welcome") this.#beginWorkerSession(message.session);
      else
        this.#fail(
          new UnavailableError(`another tab has opened the store ${message.reason}; close that tab first`),
        );
    }
  }

  #reply(id: number, reply: Uint8Array): void {
    this.#unanswered.delete(id);
    if (id !== PROBE_ID) this.#listener.reply(id, reply);
  }

  #beginWorkerSession(id: string): void {
    const port = this.#candidate?.isOwner ? this.#candidate : this.#presence.channel;
    const calls = new BatchWriter((messages) => {
      if (this.#session?.id === id)
        port.postMessage({ type: "batch", session: id, messages, overlaps: !this.#wasIdle });
      this.#wasIdle = false;
    });
    const probe = () => calls.add(PROBE_ID, Uint8Array.of(CallKind.status));
    this.#beginSession({ id, send: (id, call) => calls.add(id, call), probe });
    probe(); // the owner waits for a first batch, even if there is nothing to restore
  }

  #beginSession(session: Session): void {
    this.#session = session;
    this.#presence.endOpening();
    this.#endReason = OWNER_GONE;
    this.#silentSeconds = 0;
    for (const [id, call] of this.#unsent.splice(0)) session.send(id, call);
    for (const waiter of this.#waiting.splice(0)) waiter.resolve();
  }

  /**
   * Ends the store in all tabs if the browser has deleted its files. The worker can't notice that: in Chromium, writes to
   * its open files still succeed, and closing one blocks forever.
   */
  async #checkFiles(): Promise<void> {
    if (!(await isMissing(this.#names.directory))) return;
    this.#announce({ type: "cleared" });
    this.#fail(new DestroyedError(CLEARED));
  }

  /** Notices an owner that does not respond. Its lock is never taken from it, because its files stay open. */
  #tick(): void {
    if (!this.#presence.isPresent) return;

    // Every tab checks the files, not only the owner: if the owner's tab is hidden, the browser slows its timers.
    if (this.#session || this.#candidate?.hasOpenedFiles) void this.#checkFiles();

    const isStartingOwnNode = !this.#session && this.#candidate?.isOwner;
    if (isStartingOwnNode) {
      this.#checkOwnStart();
      return;
    }

    // Repeat the request for a session, in case no owner was listening yet.
    if (!this.#session) this.#announce(this.#joinRequest());
    this.#checkOwnerResponds();
  }

  /** Fails if this tab is the owner, but its worker takes too long to open the files. */
  #checkOwnStart(): void {
    // Once the files are open, the node may take any time to read a large store.
    if (this.#candidate?.hasOpenedFiles) return;

    this.#silentSeconds++;
    if (this.#silentSeconds < STALL_SECONDS) return;
    this.#fail(
      new UnavailableError(
        `the store's worker has not opened its files within ${STALL_SECONDS} seconds; ` +
          "if the disk has been full, free some space and restart the browser",
      ),
    );
  }

  /** Counts a second of silence if this tab waits for the owner, and gives up after STALL_SECONDS of them. */
  #checkOwnerResponds(): void {
    const awaitsReply = this.#unanswered.size > 0;
    const awaitsSession = this.#waiting.length > 0;
    if (!awaitsReply && !awaitsSession) return;

    this.#silentSeconds++;
    if (this.#silentSeconds < STALL_SECONDS) {
      // A call may be slow although the owner is fine. The reply to a probe then resets #silentSeconds.
      if (!awaitsSession) this.#session?.probe();
    } else if (this.#isOpen) {
      this.#stall();
    } else {
      this.#fail(stalled()); // this makes `open` fail
    }
  }

  /** Fails the calls that wait for a silent owner. The connection stays open, because the owner may recover. */
  #stall(): void {
    this.#unanswered.clear();
    this.#unsent = this.#unsent.filter(([, call]) => LASTING_CALLS.includes(call[0]));
    for (const waiter of this.#waiting.splice(0)) waiter.reject(stalled());
    this.#listener.stall(stalled());
    this.#rejoin(stalled().message);
  }

  #fail(error: Error): void {
    if (this.#ended.signal.aborted) return;
    this.#candidate?.terminate();
    this.#end(error);
    if (this.#isOpen) this.#listener.fail(error);
  }

  #end(error: Error): void {
    this.#ended.abort(error);
    this.#session = undefined;
    this.#announcements.close();
    this.#presence.end();
    for (const waiter of this.#waiting.splice(0)) waiter.reject(error);
  }
}

/** Ends all connections to a store, and deletes its files. */
export async function destroyShared(name: string): Promise<void> {
  checkStorage();
  const names = storeNames(await findDirectory(name, { create: false }));
  const remove = async () => {
    if (await isTaken(names.directory)) return; // since the lookup, which found no such store
    const stores = await storesDirectory();
    await whenClosed(() => stores.removeEntry(names.directory, { recursive: true }));
  };
  try {
    await new Promise((resolve, reject) => {
      // Whoever opens the store from now on waits for this lock. If another call of destroy steals it, both continue.
      const steal = navigator.locks.request(names.openLock, { steal: true }, () => {
        const signal = AbortSignal.timeout(STALL_SECONDS * 1000);
        return navigator.locks.request(names.ownerLock, { signal }, remove).then(resolve, reject);
      });
      steal.catch((error) => errorName(error) === "AbortError" || reject(storageError(error)));
    });
  } catch (error) {
    if (errorName(error) === "NotFoundError") return;
    if (error instanceof StoreError) throw error;
    if (errorName(error) === "TimeoutError") throw stalled();
    throw new UnavailableError(`the store can't be destroyed: ${error}`, { cause: error });
  }
}
