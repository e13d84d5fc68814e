import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Outline } from "../../engine/many-runs";
import { SavedWork } from "../../shared/saved-work";
import type { Version } from "../../shared/storage";
import { Editor, moveCursorTo } from "../editor";
import { useOutlines } from "../outlines";
import { urlParams } from "../url-params";
import { Experiment } from "./experiment";
import { describeScenario } from "./questions";
import { findVariants, parseVariants, saveVariants, variantShelf } from "./saved-variants";
import { begin } from "./state";

const example = `
# To compare two variants, remove the # from these lines.
# variant 'as it is'
# variant 'lossy links'
# with at 0s link S1 | S2 S3 drop 20%
`;

const firstVariant = /^(# )?variant /m;

/** Edits the scenario of an experiment. The results stay until a valid text replaces them. */
export function VariantEditor({ experiment, onDone }: { experiment: Experiment; onDone: () => void }) {
  const area = useRef<HTMLTextAreaElement>(null);
  const [text, setText] = useState(() => {
    const saved = parseVariants(findVariants(experiment.text));
    return saved?.text ?? experiment.text + (firstVariant.test(experiment.text) ? "" : example);
  });
  const [problem, setProblem] = useState(experiment.problem.value ?? null);

  useLayoutEffect(() => {
    const line = text.split("\n").findIndex((l) => firstVariant.test(l)) + 1;
    if (area.current) moveCursorTo(area.current, { line, column: 1, text: "" });
  }, []);
  useLayoutEffect(() => {
    if (area.current && problem) moveCursorTo(area.current, problem);
  }, [problem]);

  // Only the latest Run counts, and none after the editor has been closed.
  const latest = useRef<Experiment | null>(null);
  useLayoutEffect(
    () => () => {
      latest.current = null;
    },
    [],
  );

  const run = async () => {
    const edited = new Experiment(text, experiment.seeds);
    latest.current = edited;
    await edited.opened;
    if (latest.current !== edited) return edited.close();

    setProblem(edited.problem.value ?? null);
    if (edited.problem.value) return edited.close();

    saveVariants(experiment.text, area.current?.value ?? text, text); // the visitor may have typed on
    begin(edited);
    onDone();
  };
  const onText = (changed: string) => {
    setText(changed);
    setProblem(null);
    saveVariants(experiment.text, changed);
  };
  const cancel = () => {
    const edits = findVariants(experiment.text);
    saveVariants(experiment.text, experiment.text);
    // Another tab may have saved edits that this editor has never shown.
    const isShown = parseVariants(edits)?.text === text;
    if (edits && isShown && text !== experiment.text) variantShelf.discard(edits.text);
    onDone();
  };
  const open = (version: Version) => {
    const saved = parseVariants(version);
    variantShelf.open(version);
    setText(saved?.text ?? version.text);
    setProblem(null);
    if (saved && saved.ran !== experiment.text) begin(new Experiment(saved.ran, experiment.seeds));
  };

  return (
    <div class="panel scenario">
      <Editor area={area} text={text} problem={problem} onText={onText} onApply={run} />
      <div class="scenario-foot">
        <button type="button" class="primary" onClick={run}>
          Run
        </button>
        <button type="button" onClick={cancel}>
          Cancel
        </button>
        <p class="hint">
          <code>with</code> adds a statement to a variant, and <code>with no</code> removes one.
        </p>
        {problem?.line === 0 && (
          <p class="problem" role="alert">
            {problem.text}
          </p>
        )}
        {!urlParams.embed && <SavedVariants experiment={experiment} onOpen={open} />}
      </div>
    </div>
  );
}

function SavedVariants({
  experiment,
  onOpen,
}: {
  experiment: Experiment;
  onOpen: (version: Version) => void;
}) {
  const versions = variantShelf.watch();
  const scenarios = versions
    .flatMap((version) => parseVariants(version) ?? [])
    .flatMap(({ text, ran }) => [text, ran]);
  const outlines = useOutlines(scenarios, (command) => experiment.call(command));
  return (
    <SavedWork
      title="Saved variants"
      shelf={variantShelf}
      versions={versions}
      shown={findVariants(experiment.text)?.text}
      describe={(version) => describe(version, outlines)}
      onOpen={onOpen}
    />
  );
}

/** Names saved variants. If their text has an error, the name comes from the last text that ran. */
function describe(version: Version, outlines: ReadonlyMap<string, Outline | undefined>): string {
  const { text = "", ran = "" } = parseVariants(version) ?? {};
  const outline = outlines.get(text) ?? outlines.get(ran);
  const names = outline?.hasVariants ? outline.variants : [];
  return [describeScenario(outline).heading, names.join(", ")].filter(Boolean).join(" · ");
}
