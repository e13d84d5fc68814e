import { signal, useComputed } from "@preact/signals";
import { useEffect, useLayoutEffect } from "preact/hooks";
import { bugs } from "../engine/bugs";
import { newSearchEngine } from "../engine/search";
import type { Frame, Setup } from "../engine/types";
import { Icon } from "../shared/figure/targets";
import { type Player, useFrame } from "../shared/player";
import { pageUrl, rulesUrl } from "../shared/site";
import { bugSearch } from "./bug-search";
import { IconButton } from "./controls";
import { MenuButton, type MenuPage } from "./menu";
import { openExample, replaceRun } from "./open";

const bugScenarios = import.meta.glob<string>("../../../examples/bugs/*.scenario", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** Returns a scenario in which a known bug does harm. */
const attackOn = (bug: string) => bugScenarios[`../../../examples/bugs/${bug}.scenario`];

/** The rule that was switched last, and whether that has ended the harm to a client. */
const switched = signal({ name: "", hasHelped: false, run: "" });

/** Replays the visitor's moves with a rule or an option turned on or off. */
export async function setRule(player: Player, name: string, isOn: boolean): Promise<void> {
  const { verdict, time, setup } = player.frame.value as Frame;
  const isRepair = isOn && verdict.harm !== undefined && setup.rules.some((rule) => rule.name === name);
  await player.request({ kind: "setRule", text: name, isOn });
  const hasHelped =
    isRepair && player.frame.value?.time === time && player.frame.value.verdict.result === "linearizable";
  switched.value = { name, hasHelped, run: player.saved.value };
}

const setBug = (player: Player, text: string) => player.request({ kind: "setBug", text });

/** Finding the wrong rule is the point of a challenge, so the switches would either give it away or lie. */
const isSecret = ({ goals, setup }: Frame) => goals.length > 0 && setup.bug !== "";

/** Whether the bar with the switches is open, in a layout that can close it. */
export const showsRules = signal(false);

/** Opens and closes the bar with the switches. The bar can't be closed while a rule is off. */
export function RulesButton({ player }: { player: Player }) {
  const isRuleOff = useComputed(() => {
    const frame = player.frame.value as Frame;
    return !isSecret(frame) && frame.setup.rules.some((rule) => !rule.isOn);
  }).value;
  useLayoutEffect(() => {
    if (isRuleOff) showsRules.value = true;
  }, [isRuleOff]);

  const toggle = () => {
    showsRules.value = !showsRules.value;
    // The bar comes last on the page, which would be many presses of Tab away.
    setTimeout(() => document.querySelector<HTMLElement>(".rules")?.focus());
  };
  return (
    <button type="button" class="text" aria-expanded={showsRules.value} disabled={isRuleOff} onClick={toggle}>
      Raft’s rules <Icon name="down" />
    </button>
  );
}

/** The switches of Raft's rules. */
export function Rules({ player }: { player: Player }) {
  const setup = useFrame(player, "setup");
  if (useComputed(() => isSecret(player.frame.value as Frame)).value)
    return <footer class="rules soft">Raft’s rules are hidden for this task.</footer>;

  return (
    <section class="rules" aria-label="Raft’s rules" tabIndex={-1}>
      <b class="desk">Raft’s rules</b>
      {setup.rules.map(({ name, text, source, isOn }) => (
        <button
          key={name}
          type="button"
          class="chip"
          role="switch"
          aria-checked={isOn}
          title={`${text} In the paper: ${source}.`}
          disabled={setup.isLive}
          onClick={() => setRule(player, name, !isOn)}
        >
          <i class="switch" /> {name}
        </button>
      ))}
      <MenuButton class="text end" page={() => rulesMenu(player, setup)}>
        {setup.options.includes("etcd")
          ? "As in etcd"
          : setup.options.includes("pre-vote")
            ? "More rules"
            : "No PreVote"}
      </MenuButton>
    </section>
  );
}

function rulesMenu(player: Player, { rules, options }: Setup): MenuPage {
  const option = (name: string, label: string, hint: string) => ({
    label,
    hint,
    checked: options.includes(name),
    run: () => setRule(player, name, !options.includes(name)),
  });
  return {
    title: "Changing a rule replays your run",
    items: [
      option(
        "pre-vote",
        "Ask first (PreVote)",
        "start a term only if you could win; no votes while a leader is alive",
      ),
      option("check-quorum", "Step down (CheckQuorum)", "a leader resigns if it loses its quorum"),
      option("etcd", "Use etcd’s settings", "both of the above, and members block on fsync"),
      {
        label: "What the rules say",
        hint: "with their names in the paper",
        separator: true,
        submenu: rules.map((r) => ({ label: r.name, hint: `${r.text} In the paper: ${r.source}.` })),
      },
      {
        label: "Inject a known bug",
        submenu: bugs.map(({ name, summary }) => ({
          label: name,
          hint: summary,
          run: () => setBug(player, name),
        })),
      },
      { label: "Write your own rule", hint: "opens Write Figure 2", href: rulesUrl() },
    ],
  };
}

/** Says what is wrong with this cluster, and offers to exploit that. */
export function Weakness({ player }: { player: Player }) {
  const { rules, bug, isLive } = useFrame(player, "setup");
  const isHarmed = useComputed(() => player.frame.value?.verdict.harm !== undefined).value;
  const isSound = useComputed(() => player.frame.value?.verdict.result === "linearizable").value;
  const hasGoals = useFrame(player, "goals").length > 0;
  const off = rules.filter((r) => !r.isOn);
  const rule = off.find((r) => r.name === switched.value.name) ?? off.at(-1);
  const { name, hasHelped, run } = switched.value;

  if (hasGoals || isLive) return null;
  if (bug) return <InjectedBug player={player} bug={bug} />;
  if (!rule)
    return (
      hasHelped &&
      isSound &&
      run === player.saved.value && <p class="weakness good">With {name} on, the same actions do no harm.</p>
    );

  const isAttacked = isHarmed || rule.isAttacked;
  return (
    <div class="weakness">
      {!isAttacked && (
        <p>
          <b class="bad">{rule.name} is off.</b> <span class="desk">{rule.effect}</span> In the paper:{" "}
          {rule.source}. <a href={pageUrl("lessons", rule.lesson)}>See the lesson</a>
        </p>
      )}
      {isAttacked ? (
        <IconButton
          icon="restart"
          label={`Replay with ${rule.name} on`}
          isPrimary
          onClick={() => setRule(player, rule.name, true)}
        />
      ) : (
        <IconButton
          icon="crash"
          label="Attack it for me"
          isPrimary
          onClick={() => openExample(player, rule.name)}
        />
      )}
    </div>
  );
}

function InjectedBug({ player, bug }: { player: Player; bug: string }) {
  const isViolated = useComputed(() => player.frame.value?.verdict.cause !== undefined).value;
  const known = attackOn(bug);
  const search = bugSearch.state.value;
  useEffect(() => () => bugSearch.stop(), [bug]);
  const show = async (text: string, origin: string) => {
    await replaceRun(player, { kind: "open", text });
    player.notice.value ||= origin;
  };
  const fuzz = async () => {
    const found = await bugSearch.start(bug, newSearchEngine);
    if (found?.scenario) await show(found.scenario, `The fuzzer found this attack in ${found.runs} runs.`);
    else if (found) player.notice.value = found.problem ?? "The fuzzer didn’t find an attack.";
  };

  return (
    <div class="weakness">
      <p>
        <b class="bad">Bug: {bug}.</b> <span class="desk">{bugs.find((b) => b.name === bug)?.summary}</span>{" "}
        <button type="button" class="text" onClick={() => setBug(player, "")}>
          Replay without it
        </button>
      </p>
      {search ? (
        <>
          <span class="soft">
            {search.property
              ? `Found one. Shortening it: ${search.lines} lines`
              : `Searching for an attack: run ${search.runs}`}
          </span>
          <IconButton icon="no" label="Stop" onClick={() => bugSearch.stop()} />
        </>
      ) : (
        <>
          {known && !isViolated && (
            <IconButton
              icon="crash"
              label="Attack it for me"
              isPrimary
              onClick={() => show(known, "This is a known attack. The fuzzer can search for another.")}
            />
          )}
          <IconButton icon="flask" label="Run the fuzzer" onClick={fuzz} />
        </>
      )}
    </div>
  );
}
