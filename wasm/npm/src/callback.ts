type Callback = (error: unknown, result?: unknown) => void;

/**
 * Turns a function that returns a value or a promise into one whose last argument is a callback, as Go expects of
 * `fs`. A value is passed on at once.
 */
export function withCallback(call: (...args: never[]) => unknown, mapError = (error: unknown) => error) {
  return (...args: unknown[]) => {
    const callback = args.pop() as Callback;
    const fail = (error: unknown) => callback(mapError(error));
    let result: unknown;
    try {
      result = call(...(args as never[]));
    } catch (error) {
      return fail(error);
    }
    // Under Jest, the promises of Node's own modules are no instances of the global Promise.
    const promise = result as PromiseLike<unknown> | undefined;
    if (typeof promise?.then === "function") promise.then((value) => callback(null, value), fail);
    else callback(null, result);
  };
}
