import { useEffect, useRef, useState } from "preact/hooks";
import type { Frame, Op, Problem, Watcher } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import { consolePrefill } from "../state/console-prefill";
import { useFrameSelector, useTextFrame } from "../ui/frame-hooks";
import { Panel, PanelTitle } from "../ui/panel";
import { RequestText } from "../ui/request";
import { CommandLine } from "./command-line";
import {
  clientNames,
  clientOps,
  defaultClient,
  describeOutcome,
  nextClientName,
  withClient,
} from "./transcript";
import type { Translation } from "./translator";

/** The parser is a download of its own, which starts when the console is first used. */
const loadTranslator = () => import("./translator");

const loadFailure = (error: Error) =>
  `The command was not sent, because its parser is not running: ${error.message}`;

/** Example commands. They only fill the input line, so that the user can read and change them. */
const examples: readonly { label: string; text: string }[] = [
  { label: "put", text: "put counter 5" },
  { label: "get", text: "get counter" },
  {
    label: "txn",
    text: `txn --compare 'value("counter") = "5"' --then 'put counter 6' --else 'get counter'`,
  },
];

/** The props of the etcdctl console: the simulation's controller, and the member that receives commands. */
interface ConsoleProps {
  player: Player;
  /** The ID of the member that receives console commands, or 0 to send them to the leader. */
  member: number;
  onMember: (member: number) => void;
}

/** A console for etcdctl commands. The user chooses the sending client and the receiving member. */
export function Console({ player, member, onMember }: ConsoleProps) {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  const [chosen, setClient] = useState(defaultClient);
  const [problem, setProblem] = useState<Problem | null>(null);
  const [reply, setReply] = useState<Translation | null>(null);
  useFrameSelector(player, selectOptionsKey);
  const frame = useTextFrame(player, chosen === defaultClient ? "console" : "time", "store");
  const client = clientNames(frame).includes(chosen) ? chosen : defaultClient;
  const ops = clientOps(frame, client);
  const name = frame.members.find((m) => m.id === member)?.name ?? "leader";
  const send = async (typed: string) => {
    if (typed.trim() === "" && reply?.isIncomplete !== true) return;
    const translation = await (await loadTranslator()).translate(typed);
    let rejection: Problem | undefined;
    for (const command of translation.commands)
      rejection ??= await player.act(`client ${client}@${name} ${command}`);
    setReply(translation);
    setProblem(rejection ?? null);
    if (rejection || translation.hasFailed) return;
    // Clear the input line, unless the user has already started typing the next command.
    setText((current) => (current === text ? "" : current));
    if (translation.commands.length > 0) player.play();
  };
  const cancel = async () => {
    await (await loadTranslator()).cancel();
    setReply(null);
  };
  const fill = (example: string) => {
    setText(example);
    input.current?.focus();
  };
  useEffect(() => {
    if (consolePrefill.value === null) return;
    fill(consolePrefill.value);
    consolePrefill.value = null;
  }, [consolePrefill.value]);
  return (
    <Panel
      class="console"
      label="Console"
      collapseKey="console"
      bar={<Examples onPick={fill} />}
      aside={
        <>
          <ClientSelect frame={frame} player={player} value={client} onChange={setClient} />
          <MemberSelect frame={frame} value={member} onChange={onMember} />
        </>
      }
    >
      <Transcript ops={ops} client={client} frame={frame} txnPreview={useTxnPreview(player, text)} />
      <ShellReply reply={reply} onCancel={() => void cancel()} />
      {problem && (
        <p class="problem" role="alert">
          {problem.text}
        </p>
      )}
      <CommandLine
        player={player}
        input={input}
        text={text}
        label={`Command from ${client} to ${name}`}
        onText={setText}
        onFocus={() =>
          loadTranslator()
            .then((translator) => translator.prepare())
            .catch(() => {})
        }
        onSend={(typed) =>
          send(typed).catch((error) => setProblem({ line: 0, column: 0, text: loadFailure(error) }))
        }
        history={ops.map((op) => op.command ?? op.request)}
      />
    </Panel>
  );
}

/** What the shell has printed for the last input: errors, help, or the lines of a command that is not complete. */
function ShellReply({ reply, onCancel }: { reply: Translation | null; onCancel: () => void }) {
  if (!reply?.text) return null;
  const [before, ...after] = reply.text.split("Terminal page");
  return (
    <div
      class={`shell-reply ${reply.isIncomplete ? "incomplete" : reply.hasFailed ? "problem" : ""}`}
      role="alert"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
      tabIndex={0}
    >
      <div>
        {before}
        {after.map((part) => [
          <a key="link" href={pageUrl("terminal")}>
            Terminal page
          </a>,
          part,
        ])}{" "}
        {reply.isIncomplete && (
          <span class="soft">
            {"\n"}waiting for more lines{" "}
            <button type="button" onClick={onCancel}>
              Cancel
            </button>
          </span>
        )}
      </div>
    </div>
  );
}

/** Returns a string that changes whenever the client or member dropdown needs to re-render. */
function selectOptionsKey(frame: Frame): string {
  return [...clientNames(frame), ...frame.members.map((m) => `${m.name} ${m.role}`)].join();
}

/** The console's title, with buttons that pass an example command to onPick. */
function Examples({ onPick }: { onPick: (text: string) => void }) {
  return (
    <>
      <PanelTitle label="Console" collapseKey="console" />
      <div class="examples">
        {examples.map((example) => (
          <button key={example.label} type="button" title={example.text} onClick={() => onPick(example.text)}>
            {example.label}
          </button>
        ))}
      </div>
    </>
  );
}

/** The sentinel value of "add a client" in the client dropdown. It can't collide with a client's name. */
const addClientOption = "\0";

/** The state of the console's client dropdown. `value` is the name of the selected client. */
interface ClientSelectProps {
  frame: Frame;
  player: Player;
  value: string;
  onChange: (client: string) => void;
}

/**
 * A dropdown for the client that sends commands: the default "you", a scenario's client, or a new client.
 */
function ClientSelect({ frame, player, value, onChange }: ClientSelectProps) {
  const choose = async (name: string) => {
    if (name !== addClientOption) {
      onChange(name);
      return;
    }
    const fresh = nextClientName(frame);
    if (!(await player.edit(withClient(frame.scenario ?? "", fresh)))) onChange(fresh);
  };
  return (
    <select
      aria-label="Client"
      title="Who sends the command"
      value={value}
      onChange={(event) => void choose(event.currentTarget.value)}
    >
      {clientNames(frame).map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
      <option value={addClientOption}>add a client</option>
    </select>
  );
}

/** The state of the console's member dropdown. `value` is a member ID, or 0 for the leader. */
interface MemberSelectProps {
  frame: Frame;
  value: number;
  onChange: (member: number) => void;
}

/** A dropdown for the member that receives console commands; 0 stands for the leader. */
function MemberSelect({ frame, value, onChange }: MemberSelectProps) {
  return (
    <label class="select-label">
      → <span class="visually-hidden">Send to</span>
      <select value={value} onChange={(event) => onChange(Number(event.currentTarget.value))}>
        <option value="0">leader</option>
        {frame.members.map((m) => (
          <option key={m.id} value={`${m.id}`}>
            {m.name}
            {m.role === "leader" ? " leader" : m.role === "down" ? " crashed" : ""}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The client whose console transcript is shown, and its operations, oldest first. */
interface TranscriptProps {
  ops: Op[];
  client: string;
  frame: Frame;
  /** A formatted preview of the etcdctl txn command being typed, or "" if there is none. */
  txnPreview: string;
}

/**
 * Shows a client's requests and responses in the console, and a preview of any transaction being typed.
 * Scrolls to the newest entry.
 */
function Transcript({ ops, client, frame, txnPreview }: TranscriptProps) {
  const box = useRef<HTMLDivElement>(null);
  const newest = ops.at(-1);
  const watches = frame.store.watchers.filter((w) => w.client === client);
  const name = (member: number) => frame.members.find((m) => m.id === member)?.name ?? "";
  useEffect(() => {
    if (box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [
    ops.length,
    newest?.outcome,
    newest?.response,
    watches.map((w) => `${w.span} ${w.received}`).join(),
    txnPreview,
  ]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <div class="transcript" ref={box} role="log" aria-label="Responses" tabIndex={0}>
      {ops.length === 0 && watches.length === 0 && (
        <p class="empty">
          {client === defaultClient ? (
            <>
              put writes a key, get reads it, txn checks a condition first. For one quiet node and more room,
              open the <a href={pageUrl("terminal")}>Terminal</a>.
            </>
          ) : (
            `${client} has not sent anything yet.`
          )}
        </p>
      )}
      {ops.map((op) => (
        <Exchange key={op.id} op={op} to={name(op.member)} />
      ))}
      {watches.map((watch) => (
        <Watch key={watch.span} watch={watch} to={name(watch.member)} />
      ))}
      {txnPreview !== "" && (
        <div class="txn-preview" aria-hidden="true">
          <RequestText text={txnPreview} />
        </div>
      )}
    </div>
  );
}

/** One request and its response in the console. `to` is the name of the receiving member. */
function Exchange({ op, to }: { op: Op; to: string }) {
  return (
    <div class={`exchange ${op.outcome}`}>
      <div class="request">
        <b>
          {op.client || defaultClient} → {to}
        </b>{" "}
        <RequestText text={op.request} outcome={op.outcome} />
      </div>
      <div class="response-text">{describeOutcome(op)}</div>
    </div>
  );
}

/** Shows an open watch and its latest events in the console. `to` names the member that serves the watch. */
function Watch({ watch, to }: { watch: Watcher; to: string }) {
  const { client, span, changes, received } = watch;
  const earlier = received - changes.length;
  return (
    <div class="watching">
      <div class="request">
        <b>
          {client} → {to}
        </b>{" "}
        watch {span}
      </div>
      <div class="response-text">
        {earlier > 0 && <div class="soft">{earlier} earlier</div>}
        {changes.map((change) => (
          <div key={change}>{change}</div>
        ))}
        {received === 0 && "no change yet"}
      </div>
    </div>
  );
}

/**
 * Returns a formatted preview of the etcdctl txn command in `text`. Returns "" if `text` is incomplete or is
 * another command.
 */
function useTxnPreview(player: Player, text: string): string {
  const [preview, setPreview] = useState("");
  useEffect(() => {
    let cancelled = false;
    const load = async () => {
      const { frame } = await player.request({ kind: "complete", text });
      if (!cancelled) setPreview(frame?.txnPreview ?? "");
    };
    if (/^\s*txn\s/.test(text)) void load();
    else setPreview("");
    return () => {
      cancelled = true;
    };
  }, [text, player]);
  return preview;
}
