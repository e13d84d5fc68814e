// The step timeout is the limit of any single wait in a browser test.
const lag = process.env.ENGINE_LAG || "0";
if (!/^\d{1,5}$/.test(lag)) throw new Error(`ENGINE_LAG is "${lag}"; want milliseconds from 0 to 99999`);
export const engineLag = Number(lag);

/** It only ends tests that hang, so it's far above what a busy machine needs. */
export const stepTimeout = 180_000 + 5 * engineLag;

/** The private method through which Playwright sends every call to the browser. A timeout of 0 means none. */
interface Connection {
  sendMessageToServer(target: object, method: string, params: object, options: { timeout?: number }): unknown;
}

/**
 * Limits every call to the browser until the result is disposed of. Playwright has no setting for this:
 * calls such as evaluate, count, and keyboard.press accept no timeout, and would wait until the test ends.
 */
export function limitCalls(playwright: object, maxMs: number): Disposable {
  const connection = (playwright as { _connection: Connection })._connection;
  const send = connection.sendMessageToServer;
  connection.sendMessageToServer = (target, method, params, options) => {
    const timeout = Math.min(options.timeout || maxMs, maxMs);
    return send.call(connection, target, method, params, { ...options, timeout });
  };
  return {
    [Symbol.dispose]() {
      connection.sendMessageToServer = send;
    },
  };
}
