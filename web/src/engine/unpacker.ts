// The Web Worker that unpacks a module on a first visit, when there is no service worker to do it. It gets the module's
// URL, and posts its bytes piece by piece.
import type { UnpackerMessage } from "./protocol";
import { fetchPacked } from "./unpack";

const post = (message: UnpackerMessage) => postMessage(message);

addEventListener("message", async ({ data }: MessageEvent<{ url: string }>) => {
  try {
    const reader = (await fetchPacked(data.url)).body?.getReader();
    for (let chunk = await reader?.read(); chunk?.value; chunk = await reader?.read())
      post({ kind: "bytes", bytes: chunk.value });
    post({ kind: "end" });
  } catch (error) {
    post({ kind: "dead", reason: error instanceof Error ? error.message : String(error) });
  }
  close();
});
