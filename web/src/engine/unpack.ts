import xz from "xz-decompress";

/** Downloads a module as xz, which is a third smaller than gzip, and responds with the module. See build/pack.ts. */
export async function fetchPacked(url: string): Promise<Response> {
  const response = await fetch(`${url}.xz`);
  if (!response.ok || !response.body) throw new Error(`status ${response.status}`);
  return new Response(new xz.XzReadableStream(response.body), {
    headers: { "Content-Type": "application/wasm" },
  });
}
