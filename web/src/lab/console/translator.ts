// Turns what is typed into the console into the commands of a scenario, with the Terminal page's interpreter.

import { type Deferred, deferred } from "../../../../wasm/npm/src/deferred.ts";
import { type Interpreter, startInterpreter } from "../../engine/interpreter";
import type { Message } from "../../engine/terminal-types";

/** The result of one input, which can have several lines. */
export interface Translation {
  /** The commands for the simulator, such as "put a 1". */
  commands: string[];
  /** What to show: errors and help, or the lines so far if the command is incomplete. */
  text: string;
  hasFailed: boolean;
  /** Whether the command continues on the next line. */
  isIncomplete: boolean;
}

let started: Promise<Interpreter> | undefined;
/** The newest input. The next one waits for it, so that each gets its own result. */
let queue: Promise<unknown> = Promise.resolve();
let pending: Deferred<void> | undefined;
let result = emptyResult();
/** The lines of the command that is being read, and what it has printed meanwhile. */
let dialogue: string[] = [];

function emptyResult(): Translation {
  return { commands: [], text: "", hasFailed: false, isIncomplete: false };
}

/** Starts the interpreter unless it runs. After a failure, the next call tries again. */
export function prepare(): Promise<Interpreter> {
  const onExit = (error: Error) => {
    started = undefined;
    pending?.reject(error);
  };
  if (!started) {
    started = startInterpreter({ onMessage, onExit });
    started.catch(onExit);
  }
  return started;
}

export const translate = (text: string) => exchange({ op: "translate", text });

/** Abandons an incomplete command. */
export const cancel = () => exchange({ op: "interrupt", lab: true });

function exchange(command: Parameters<Interpreter["send"]>[0]): Promise<Translation> {
  const translation = queue.then(async () => {
    const interpreter = await prepare();
    result = emptyResult();
    pending = deferred();
    interpreter.send(command);
    await pending.promise;
    return result;
  });
  queue = translation.catch(() => {});
  return translation;
}

function onMessage({ scenario, event }: Message): void {
  if (scenario) {
    result.commands.push(scenario);
    if (dialogue.length > 1) result.text = ""; // the prompts of txn --interactive
  }
  if (!event) return;
  const { kind, prompt, text, note } = event;
  if (kind === "echo" && prompt === "$ ") dialogue = [];
  if (kind === "echo" || kind === "stdout") dialogue.push(kind === "echo" ? prompt + text : text);
  if (kind === "stdout" || kind === "stderr") result.text += `${text}\n`;
  if (kind === "stderr") result.hasFailed = true;
  if (note?.text) result.text += `${note.text}\n`;
  if (note?.suggestion) result.text += `${note.suggestion}\n`;
  if (kind === "ready") {
    result.isIncomplete = prompt !== "$ ";
    result.text = result.isIncomplete ? dialogue.join("\n") : result.text.trimEnd();
    if (result.hasFailed && result.commands.length > 0) {
      // A failed line stays in the input to be corrected, so any part that was sent now would be sent twice.
      result.commands = [];
      result.text += "\nNone of the commands was sent.";
    }
    pending?.resolve();
  }
}
