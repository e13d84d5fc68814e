import { useEffect, useRef, useState } from "preact/hooks";
import type { OpOutcome } from "../../engine/display";
import type { Frame, Op, Problem, Watcher } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import { consoleMember } from "../state/view-state";
import { useFrameSelector, useTextFrame } from "../ui/frame-hooks";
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

/** A console for etcdctl commands. The user chooses the sending client and the receiving member. */
export function Console({ player }: { player: Player }) {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState("");
  const [chosen, setClient] = useState(defaultClient);
  const [problem, setProblem] = useState<Problem | null>(null);
  const [reply, setReply] = useState<Translation | null>(null);
  // The options appear with the first use, so that the console starts as a single field.
  const [isUsed, setUsed] = useState(false);
  const member = consoleMember.value;
  useFrameSelector(player, selectOptionsKey);
  const isBroken = useFrameSelector(player, (f) => Boolean(f.bug || f.verdict.cause));
  const hasGoals = useFrameSelector(player, (f) => Boolean(f.goals?.length));
  const frame = useTextFrame(player, chosen === defaultClient ? "console" : "time", "store", "key");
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

  return (
    <section class="console" aria-label="Console">
      <h2>Console</h2>
      {client === defaultClient && !hasGoals && !isBroken && !ops.some((op) => op.outcome === "stale") && (
        <StaleReadSteps frame={frame} />
      )}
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
        to={name}
        placeholder={`try: ${frame.key ? `get ${frame.key}` : "put x 1"}`}
        onText={setText}
        onFocus={() => {
          setUsed(true);
          loadTranslator()
            .then((translator) => translator.prepare())
            .catch(() => {});
        }}
        onSend={(typed) =>
          send(typed).catch((error) => setProblem({ line: 0, column: 0, text: loadFailure(error) }))
        }
        history={ops.map((op) => op.command ?? op.request)}
      />
      {isUsed && (
        <div class="console-options">
          <ClientSelect frame={frame} player={player} value={client} onChange={setClient} />
          <MemberSelect frame={frame} />
          {examples.map((example) => (
            <button key={example.label} type="button" title={example.text} onClick={() => fill(example.text)}>
              {example.label}
            </button>
          ))}
        </div>
      )}
    </section>
  );
}

/** A first experiment. Where clients are at work, they provide the newer value. */
function StaleReadSteps({ frame }: { frame: Frame }) {
  const isBusy = frame.clients.some((c) => c.workload) && frame.key !== undefined;
  const key = frame.key ?? "x";
  return (
    <div class="first-steps">
      To cause a stale read:
      <ol>
        <li>Click a member, and isolate it.</li>
        <li>
          {isBusy ? (
            "Wait until the others have a newer value."
          ) : (
            <>
              Click the leader, and send it <code>put {key} 2</code>.
            </>
          )}
        </li>
        <li>
          {isBusy ? "Send the isolated member" : "Click the isolated member, and send it"}{" "}
          <code>get {key} --consistency=s</code>.
        </li>
      </ol>
    </div>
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

/** A dropdown for the member that receives console commands; 0 stands for the leader. */
function MemberSelect({ frame }: { frame: Frame }) {
  return (
    <label class="select-label">
      to
      <select
        aria-label="Send to"
        value={consoleMember.value}
        onChange={(event) => {
          consoleMember.value = Number(event.currentTarget.value);
        }}
      >
        <option value="0">leader</option>
        {frame.members.map((m) => (
          <option key={m.id} value={`${m.id}`}>
            {m.name}
            {m.role === "leader" ? " leader" : m.role === "down" ? " down" : ""}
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
  const isEmpty = ops.length === 0 && watches.length === 0;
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
    // Scrollable regions must be focusable. An empty transcript is too short to scroll.
    <div class="transcript" ref={box} role="log" aria-label="Responses" tabIndex={isEmpty ? undefined : 0}>
      {isEmpty && client !== defaultClient && <p class="soft">{client} has not sent anything yet.</p>}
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

const outcomeTags: Partial<Record<OpOutcome, string>> = { stale: "stale", failed: "compare failed" };

/** One request and its response in the console. `to` is the name of the receiving member. */
function Exchange({ op, to }: { op: Op; to: string }) {
  return (
    <div class={`exchange ${op.outcome}`}>
      <div class="request">
        <span class="to">
          {op.client !== defaultClient && `${op.client} `}to {to}
        </span>{" "}
        <RequestText text={op.request} outcome={op.outcome} />
      </div>
      <div class="response-text">
        {describeOutcome(op)}
        {outcomeTags[op.outcome] && <b class="tag">{outcomeTags[op.outcome]}</b>}
      </div>
      {op.outcome === "stale" && (
        <p>
          A newer value was already committed. {to} responded from its own copy
          {op.serializable && ", without asking the leader"}.
        </p>
      )}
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
        <span class="to">
          {client !== defaultClient && `${client} `}to {to}
        </span>{" "}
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
