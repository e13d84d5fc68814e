import { useEffect, useState } from "preact/hooks";
import type { Reply } from "../../engine/task-types";
import { callTasks } from "../../engine/tasks";
import { toBase64 } from "../../shared/base64";
import { MessagePage } from "../../shared/message-page";
import { ownTaskUrl } from "../course";
import { savedPlace } from "../saved-place";
import { decodeTask, encodeTask, maxTaskBytes } from "./link";
import { TaskPage } from "./page";

/** The lecturer's task that is encoded in a link, or else the form that makes such a link. */
export function OwnTask({ encoded, link }: { encoded: string; link: URLSearchParams }) {
  const [reply, setReply] = useState<Reply | undefined>(encoded ? undefined : {});
  useEffect(() => {
    const damaged: Reply = { problem: "This link is damaged. Check that you copied all of it." };
    const open = async (source: string | null) =>
      setReply(source === null ? damaged : await callTasks({ source }));
    if (encoded) void decodeTask(encoded).then(open);
  }, [encoded]);

  // The link ends in a checksum of the file, which keeps the saved answers to different files apart.
  const name = `exercise-${encoded.slice(-8)}`;
  if (!reply) return null;
  if (reply.page) return <TaskPage name={name} page={reply.page} saved={savedPlace(name, link)} />;

  const choose = async (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (!file) return;
    // Decoding shrinks a file to a quarter at most, so this is enough for the engine to reject a large one.
    const start = await toBase64(file.slice(0, 8 * maxTaskBytes));
    input.value = ""; // so that the corrected file can be chosen again
    const { problem, source = "" } = await callTasks({ source: "", file: start });
    if (problem) setReply({ problem: `${file.name}: ${problem}` });
    else location.assign(`${ownTaskUrl()}=${await encodeTask(source)}`);
  };
  return (
    <MessagePage>
      <h1>Your own exercise</h1>
      <p>
        Choose a task file to open it as an exercise. The exercise’s URL will contain the whole file, so it’s
        all your students need. Nothing is uploaded.
      </p>
      <input type="file" aria-label="Task file" onChange={(event) => void choose(event.currentTarget)} />
      <p role="alert">{reply.problem}</p>
      <p>
        The format is described in <code>docs/reference/lesson-format.md</code>. To get a sample file, run{" "}
        <code>castaway exercises counter</code>.
      </p>
    </MessagePage>
  );
}
