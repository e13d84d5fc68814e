import { batch, signal } from "@preact/signals";
import type { Figures } from "../engine/board";
import { type Interpreter, startInterpreter } from "../engine/interpreter";
import type { Event, Prompt, State } from "../engine/shell";
import type { Command, Message } from "../engine/terminal-types";
import { registerServiceWorker } from "../shared/offline";
import { requestPersistence } from "../shared/storage";
import { Guide } from "./guide";
import { eraseNode, type Node, openNode, reasonOf, type Storage, wasErased } from "./node";
import { type Recipe, unusedPrefix } from "./recipes";
import { type Screen, Scrollback } from "./scrollback";
import { Snapshots } from "./snapshots";

/** A command in the second terminal. */
export interface Job {
  id: number;
  command: string;
  /** What the job is doing, or did last. */
  state: State;
  /** Its exit status, once it has ended. */
  status?: number;
  running: boolean;
  screen: Screen;
}

const maxLines = 1000;
const maxJobLines = 300;
const maxHistory = 200;

/** How often the figures are read, for the countdown of leases and for what other tabs do. */
const refreshMs = 250;
/** The same while commands keep printing. Reading the figures takes dozens of requests, which delay a paste's own. */
const busyRefreshMs = 1000;

/** Drawing after each command would take longer than running a long paste. So it pauses in between. */
const pauseAfterDrawing = (drawingMs: number) => Math.min(50 + 8 * drawingMs, 1000);

/** Connects the interpreter to the node, and holds what the page shows of both. */
export class Session {
  /** The text of the input line. */
  readonly draft = signal("");
  /** Who reads the next line, or null while a command runs. */
  readonly prompt = signal<Prompt | null>("$ ");
  readonly screen = signal<Screen>({ lines: [], dropped: 0 });
  readonly jobs = signal<readonly Job[]>([]);
  readonly figures = signal<Figures | null>(null);
  /** Where the node keeps its data, or null while it is not running. */
  readonly storage = signal<Storage | null>(null);
  /** What keeps the node from working, or "". */
  readonly problem = signal("");
  readonly guide = new Guide(this.draft);
  readonly snapshots = new Snapshots({
    store: () => this.#store(),
    notice: (text) => this.#notice(text),
    noticeElsewhere: (text) => this.#otherTabs?.postMessage(text),
  });
  /** The commands that were entered, oldest first. */
  readonly history: string[] = [];
  /** Whether the node is a temporary one, although there may be storage. */
  readonly isScratch: boolean;

  readonly #output = new Scrollback(maxLines);
  readonly #jobs = new Map<number, Omit<Job, "screen"> & { output: Scrollback }>();
  #running: { interpreter: Interpreter; node: Node } | undefined;
  /** Carries notices between the tabs that share the saved store. A node in memory has none. */
  #otherTabs: BroadcastChannel | undefined;
  /** Resolves once the first node is running or has failed. */
  #started: Promise<void> | undefined;
  /** Counts the calls of #open, so that the callbacks of earlier ones can be ignored. */
  #generation = 0;
  /** Commands that were entered while the node was starting. */
  readonly #queued: Command[] = [];
  readonly #completions: ((lines: string[]) => void)[] = [];
  #isPublishing = false;
  #nextPublish = 0;
  #lastRefresh = 0;

  constructor(isScratch: boolean) {
    this.isScratch = isScratch;
  }

  async start(): Promise<void> {
    setInterval(() => document.hidden || this.#isPublishing || this.#refresh(), refreshMs);
    this.#started = this.#open();
    await this.#started;
    registerServiceWorker();
  }

  /** Runs the text of the input line. */
  submit(): void {
    const text = this.draft.value;
    if (this.problem.value && !this.#running) return;
    if (text.trim() !== "" && text !== this.history.at(-1)) this.history.push(text);
    if (this.history.length > maxHistory) this.history.shift();
    this.guide.onInput(text);
    this.draft.value = "";
    this.prompt.value = null;
    this.#send({ op: "input", text });
  }

  /** Ctrl-C: interrupts the command in the first terminal, or discards the input, or stops the newest job. */
  interrupt(): void {
    const job = this.jobs.value.findLast((job) => job.running);
    if (this.prompt.value !== "$ ") this.stop(0);
    else if (this.draft.value === "" && job) this.stop(job.id);
    this.draft.value = "";
  }

  stop(job: number): void {
    this.#send({ op: "interrupt", job });
  }

  /** Removes a job that has ended. */
  dismiss(job: number): void {
    this.#jobs.delete(job);
    this.#publish();
  }

  /** Ctrl-D: ends the input of the command that reads it. */
  endInput(): void {
    if (this.prompt.value !== "$ ") this.#send({ op: "eof" });
  }

  /** Returns the lines that `text` can be completed to. */
  complete(text: string): Promise<string[]> {
    this.#send({ op: "complete", text });
    return new Promise((resolve) => this.#completions.push(resolve));
  }

  /** Starts a recipe under a prefix that has no keys, so that it can't touch the visitor's own. */
  async startRecipe(recipe: Recipe): Promise<void> {
    if (this.prompt.value !== "$ ") this.stop(0);
    this.guide.quit();
    try {
      await this.#started;
      this.guide.start(recipe, await unusedPrefix(this.#store()));
    } catch (error) {
      this.#notice(`The recipe can’t start: ${reasonOf(error)}.`);
    }
  }

  /** Stops the node, and recovers it from its files. Watches resume by themselves. */
  async restart(): Promise<void> {
    if (!this.#running) return this.#open();
    try {
      await this.#running.node.connection.restart?.();
      this.#notice(
        "The node has restarted and recovered its data from the log. Leases keep their deadlines, whereas etcd would renew them.",
      );
    } catch (error) {
      this.#notice(`The node couldn’t restart: ${reasonOf(error)}.`);
    }
  }

  /** Deletes all data, and begins again with an empty node. */
  async erase(): Promise<void> {
    const inMemory = this.isScratch || this.storage.value?.saved === false;
    this.#close();
    this.guide.quit();
    try {
      if (!inMemory) await eraseNode();
    } catch (error) {
      this.problem.value = `The store couldn’t be erased: ${reasonOf(error)}.`;
      return;
    }
    this.#output.clear();
    this.history.length = 0;
    this.#notice("The store has been erased.");
    await this.#open();
  }

  #store(): Node["store"] {
    if (!this.#running) throw new Error("the node isn’t running");
    return this.#running.node.store;
  }

  /** Starts an interpreter and a node. */
  async #open(): Promise<void> {
    this.#close();
    const generation = this.#generation;
    const fail = (error: unknown) => generation === this.#generation && this.#fail(error);
    const results = await Promise.allSettled([
      startInterpreter({
        onMessage: (message) => this.#receive(message),
        onCall: (id, call) => this.#running?.node.connection.send(id, call),
        onExit: fail,
      }),
      openNode(this.isScratch, {
        reply: (id, reply) => this.#running?.interpreter.fromNode(id, reply),
        reset: (cause) => this.#running?.interpreter.reset(!cause),
        stall: (error) => {
          this.problem.value = `The node is stuck: ${error.message}.`;
        },
        fail,
      }),
    ]);
    const [interpreter, node] = results;
    if (
      generation === this.#generation &&
      interpreter.status === "fulfilled" &&
      node.status === "fulfilled"
    ) {
      this.#running = { interpreter: interpreter.value, node: node.value };
      this.storage.value = node.value.storage;
      if (node.value.storage.saved) this.#listenToOtherTabs();
      for (const command of this.#queued.splice(0)) this.#send(command);
      this.#refresh();
      return;
    }
    if (interpreter.status === "fulfilled") interpreter.value.stop();
    if (node.status === "fulfilled") node.value.connection.close().catch(() => {});
    fail(results.find((result) => result.status === "rejected")?.reason);
  }

  #listenToOtherTabs(): void {
    this.#otherTabs = new BroadcastChannel("castaway.terminal.notices");
    this.#otherTabs.onmessage = ({ data }: MessageEvent<string>) => this.#notice(data);
  }

  /** Stops the interpreter and leaves the node. Jobs and variables end with them. */
  #close(): void {
    this.#generation++;
    if (this.#running) {
      this.#running.interpreter.stop();
      this.#running.node.connection.close().catch(() => {}); // the next start recovers as after a crash
      this.prompt.value = "$ ";
    }
    this.#running = undefined;
    this.#otherTabs?.close();
    this.#otherTabs = undefined;
    this.#jobs.clear();
    for (const resolve of this.#completions.splice(0)) resolve([]);
    this.storage.value = null;
    this.figures.value = null;
    this.problem.value = "";
    this.#publish();
  }

  #fail(error: unknown): void {
    if (wasErased(error)) {
      this.#notice("Another tab has erased the store.");
      void this.#open();
      return;
    }
    this.#close();
    this.#queued.length = 0;
    this.prompt.value = "$ ";
    this.problem.value = `The node isn’t running: ${reasonOf(error)}.`;
  }

  #send(command: Command): void {
    if (this.#running) this.#running.interpreter.send(command);
    else if (!this.problem.value) this.#queued.push(command);
  }

  #refresh(): void {
    this.#lastRefresh = performance.now();
    this.#running?.interpreter.send({ op: "refresh" });
  }

  #receive({ event, completions, figures, problem }: Message): void {
    if (event) this.#show(event);
    if (completions) this.#completions.shift()?.(completions);
    if (figures) this.figures.value = figures;
    // A new store is at revision 1, so a later one means that the visitor has written something.
    if (figures && figures.revisions.current > 1 && this.storage.value?.saved) requestPersistence();
    if (figures) this.problem.value = "";
    if (problem) this.problem.value ||= `The keys and leases shown are out of date: ${problem}.`;
  }

  #show(event: Event): void {
    const { kind, job: id, text, state = "running", status = 0 } = event;
    const job = this.#jobs.get(id);
    if (kind === "started") {
      for (const old of this.#jobs.values()) if (!old.running) this.#jobs.delete(old.id);
      this.#jobs.set(id, { id, command: text, state, running: true, output: new Scrollback(maxJobLines) });
    } else if (job) {
      if (kind === "changed") job.state = state;
      if (kind === "ended") Object.assign(job, { running: false, status });
      job.output.add(event);
    } else if (kind === "echo" && event.prompt === "$ " && text.trim() === "clear") {
      this.#output.clear();
    } else if (id === 0) {
      this.#output.add(event);
    }
    if (kind === "ready") this.prompt.value = event.prompt;
    this.guide.onEvent(event);
    this.#publish();
  }

  #notice(text: string): void {
    this.#output.notice({ text });
    this.#publish();
  }

  /** Updates the terminals and the figures, once for a burst of output. */
  #publish(): void {
    if (this.#isPublishing) return;
    this.#isPublishing = true;
    setTimeout(() => {
      const start = performance.now();
      this.#isPublishing = false;
      batch(() => {
        this.screen.value = this.#output.screen();
        this.jobs.value = [...this.#jobs.values()].map(({ output, ...job }) => ({
          ...job,
          screen: output.screen(),
        }));
      });
      if (this.prompt.value !== null || start - this.#lastRefresh > busyRefreshMs) this.#refresh();
      // Preact renders in a microtask, which is queued by now.
      queueMicrotask(() => {
        const now = performance.now();
        this.#nextPublish = now + pauseAfterDrawing(now - start);
      });
    }, this.#nextPublish - performance.now());
  }
}
