import { useEffect, useRef } from "preact/hooks";
import type { State } from "../engine/shell";
import { Input } from "../shared/command-input";
import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { StoreState } from "./figures";
import type { Guide } from "./guide";
import { type Outcome, recipes } from "./recipes";
import { ScreenView, useScrollToEnd } from "./screen";
import type { Job, Session } from "./session";
import { DownloadFirst, ReplaceDialog, TransferButtons } from "./transfer";

/** The Terminal page: two terminals on one node, and the state of its store. */
export function TerminalPage({ session }: { session: Session }) {
  const field = useRef<HTMLTextAreaElement>(null);
  const focus = () => field.current?.focus();
  // On a phone, the focus would bring up a keyboard that covers the page.
  useEffect(() => void (matchMedia("(pointer: fine)").matches && focus()), []);
  const type = (text: string) => {
    session.draft.value = text;
    focus();
  };
  return (
    <>
      <SiteHeader />
      <main class="terminal-page">
        <div class="intro">
          <h1>etcd in your browser</h1>
          <NodeStatus session={session} />
        </div>
        <nav class="recipes" aria-label="Recipes">
          <span class="aside">Try</span>
          {recipes.map((recipe) => (
            <button
              key={recipe.title}
              type="button"
              onClick={() => {
                void session.startRecipe(recipe);
                focus();
              }}
            >
              {recipe.title}
            </button>
          ))}
        </nav>
        <div class="terminals">
          <section class="terminal first" aria-label="Terminal 1">
            <Output session={session} onSuggestion={type} onClick={focus} />
            <RecipeHint guide={session.guide} onQuit={focus} />
            <Input isReady={session.figures.value !== null} session={session} field={field} />
          </section>
          <Jobs session={session} onSuggestion={type} />
        </div>
        <StoreState
          figures={session.figures.value}
          onPick={(revision) => type(`etcdctl get "" --prefix --rev=${revision}`)}
        />
      </main>
      <SiteFooter />
    </>
  );
}

/** Says where the node keeps its data, and offers to download, load, restart, and erase it. */
function NodeStatus({ session }: { session: Session }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const storage = session.storage.value;
  const problem = session.problem.value;
  return (
    <>
      <p class="aside">
        <span role="status">
          {!storage && !problem && "Starting the node…"}
          {storage && (
            <>
              One <span class="wide">etcd-compatible </span>node,{" "}
              {storage.saved ? "saved on this device." : "in memory."}
            </>
          )}
        </span>
        <span class="node-actions">
          {storage && <TransferButtons snapshots={session.snapshots} />}
          {(storage ? storage.saved : problem) && (
            <button type="button" class="text-button" onClick={() => void session.restart()}>
              Restart
            </button>
          )}
          {(storage || problem) && (
            <button type="button" class="text-button" onClick={() => dialog.current?.showModal()}>
              Erase
            </button>
          )}
          {session.isScratch && (
            <a class="text-button" href={pageUrl("terminal")}>
              Open your own node
            </a>
          )}
        </span>
      </p>
      <div role="alert">
        {storage?.reason && (
          <p class="warning">Nothing is saved because {storage.reason}. Reloading will erase your keys.</p>
        )}
        {problem && <p class="warning">{problem}</p>}
      </div>
      <ReplaceDialog snapshots={session.snapshots} />
      <dialog ref={dialog} aria-labelledby="erase">
        <form method="dialog">
          <h2 id="erase">Erase the store?</h2>
          <p>
            This permanently deletes all keys, their history, and all leases.{" "}
            {storage && <DownloadFirst snapshots={session.snapshots} />}
          </p>
          <div>
            <button type="submit" autofocus>
              Keep it
            </button>
            <button type="submit" class="danger" onClick={() => void session.erase()}>
              Erase everything
            </button>
          </div>
        </form>
      </dialog>
    </>
  );
}

interface TerminalProps {
  session: Session;
  onSuggestion: (text: string) => void;
}

/** The first terminal's output. As in any terminal, a click that selects nothing focuses the input. */
function Output({ session, onSuggestion, onClick }: TerminalProps & { onClick: () => void }) {
  const screen = session.screen.value;
  return (
    // biome-ignore lint/a11y: Tab reaches the input too
    <div class="output" onClick={() => getSelection()?.isCollapsed !== false && onClick()}>
      {screen.lines.length === 0 && !session.guide.view.value && (
        <div class="welcome">
          <p>Paste commands from an etcd tutorial, pick a recipe, or start with one of these:</p>
          {["etcdctl put greeting hello", "etcdctl get greeting", "help"].map((command) => (
            <button key={command} type="button" onClick={() => onSuggestion(command)}>
              {command}
            </button>
          ))}
        </div>
      )}
      <ScreenView screen={screen} label="Output" onSuggestion={onSuggestion} />
    </div>
  );
}

const unexpectedOutcomes: Record<Outcome, string> = {
  success: "The command was supposed to fail, but it succeeded.",
  failure: "The comparison failed because another command changed the key.",
  error: "The command reported an error.",
};

function RecipeHint({ guide, onQuit }: { guide: Guide; onQuit: () => void }) {
  const view = guide.view.value;
  return (
    <div class="hint">
      <p role="status">
        {view?.unexpected && (
          <>
            <b>
              {view.recipe.title}, stopped at step {view.number}.
            </b>{" "}
            {unexpectedOutcomes[view.unexpected]} Pick the recipe again to start over.
          </>
        )}
        {view && !view.unexpected && (
          <>
            <b>
              {view.recipe.title}, {view.step ? `${view.number} of ${view.count}` : "done"}.
            </b>{" "}
            {view.step ? (view.step.hint ?? "Read the command, then press Enter.") : view.recipe.ending}
          </>
        )}
      </p>
      {view && (
        <button
          type="button"
          class="text-button"
          onClick={() => {
            guide.quit();
            onQuit();
          }}
        >
          {view.step ? "Quit" : "Close"}
        </button>
      )}
    </div>
  );
}

/** The second terminal, with a part for each command that blocks. If they don't all fit, it shows the newest. */
function Jobs({ session, onSuggestion }: TerminalProps) {
  const jobs = session.jobs.value;
  const box = useScrollToEnd<HTMLElement>(jobs.at(-1)?.id);
  return (
    <section class="terminal second" aria-label="Terminal 2" ref={box}>
      {jobs.length === 0 && (
        <p class="idle">Commands that keep running, such as watch and lock, move here.</p>
      )}
      <div>
        {jobs.map((job) => (
          <div class="job" key={job.id}>
            <JobHead job={job} session={session} />
            {job.screen.lines.length > 0 && (
              <ScreenView screen={job.screen} label={`Output of job ${job.id}`} onSuggestion={onSuggestion} />
            )}
          </div>
        ))}
      </div>
    </section>
  );
}

const stateNames: Record<State, string> = {
  running: "running",
  waiting: "waiting",
  watching: "watching",
  "renewing-lease": "renewing the lease",
  "waiting-for-lock": "waiting for the lock",
  "holding-lock": "holding the lock",
  "waiting-to-lead": "waiting to lead",
  leading: "leading",
  listening: "listening",
  "lost-key": "lost its key",
};

const isStuck = ({ state }: Job) =>
  ["waiting", "waiting-for-lock", "waiting-to-lead", "lost-key"].includes(state);

function describeExit(status = 0): string {
  return status === 0 ? "ended" : status === 130 ? "stopped" : `exit status ${status}`;
}

function JobHead({ job, session }: { job: Job; session: Session }) {
  return (
    <div class="job-head echo">
      <span data-prompt="$ ">{job.command}</span>
      <small class="note">
        <b class={job.running ? `running ${isStuck(job) ? "waiting" : ""}` : ""} role="status">
          {job.running ? stateNames[job.state] : describeExit(job.status)}
        </b>
        <button
          type="button"
          class="text-button"
          onClick={() => (job.running ? session.stop(job.id) : session.dismiss(job.id))}
        >
          {job.running ? "Stop" : "Close"}
          <span class="visually-hidden"> {job.command}</span>
        </button>
      </small>
    </div>
  );
}
