import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { type CommandTarget, Input } from "../shared/command-input";
import { Icon } from "../shared/figure/targets";
import { type Player, useFrame } from "../shared/player";
import { pane } from "./state";

/** The text of the command line. */
export const typed = signal("");
const history: string[] = [];

/** Puts a command into the command line, for the visitor to send. */
export function offerCommand(text = typed.value): void {
  typed.value = text;
  pane.value = "Story";
  document.querySelector<HTMLElement>(".command-line textarea")?.focus();
}

/** The Terminal's input, for the shell of either client. */
export function CommandLine({ player }: { player: Player }) {
  const cards = useFrame(player, "cards").filter((card) => card.client);
  const [chosen, choose] = useState("");
  const field = useRef<HTMLTextAreaElement>(null);
  const card = cards.find((c) => c.client === chosen) ?? cards[0];
  const [hasFocus, setFocus] = useState(false);
  const isTyping = hasFocus && typed.value !== "";
  useEffect(() => {
    if (isTyping) player.holds.add("typing");
    return () => void player.holds.delete("typing");
  }, [isTyping]);
  if (!card) return null;

  const { client, prompt, jobs } = card;
  const session: CommandTarget = {
    draft: typed,
    prompt: signal(prompt),
    history,
    async submit() {
      const text = typed.value;
      if (text.trim() === "" && prompt === "$ ") return;
      typed.value = "";
      if (text !== "") history.push(text);
      if ((await player.move({ kind: "type", client, text })).problem) typed.value ||= text;
    },
    complete: async (text) => (await player.send({ kind: "complete", text })).completions ?? [],
    interrupt() {
      const job = jobs.find((j) => j.number === 0) ?? jobs.at(-1);
      if (job && (typed.value === "" || prompt !== "$ "))
        void player.move({ kind: "stop", client, text: String(job.number) });
      typed.value = "";
    },
    endInput: () => prompt !== "$ " && player.move({ kind: "input", client, text: "\x04" }),
  };

  const other = cards.find((c) => c !== card);
  const switchClient = () => {
    choose(other?.client ?? "");
    field.current?.focus();
  };
  return (
    <div class="command-line terminal" onFocusIn={() => setFocus(true)} onFocusOut={() => setFocus(false)}>
      {other ? (
        <button type="button" class="typist" title={`Switch to ${other.name}`} onClick={switchClient}>
          <span>{card.name}</span> <Icon name="swap" />
        </button>
      ) : (
        <b class="typist">
          <span>{card.name}</span>
        </b>
      )}
      <Input session={session} field={field} placeholder="$ type an etcdctl command" />
    </div>
  );
}
