import { createHook } from "node:async_hooks";

/** Matches the host name of a member that has no port, also within the name of a DNS record. */
const IN_PROCESS_HOST = /s\d+\.castaway\.invalid$/;

/** Notices when a program leaves the simulation, so that the report does not blame it for the consequences. */
export class Escapes {
  /** Has lines about the first real timer, each after a line break, or is "". */
  realTimer = "";
  /** Is set once a client has tried to reach a member through the network. */
  bypass?: Error;
  private readonly hook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type === "Timeout" && !this.realTimer && this.isProgram()) this.noteTimer();
      if ((type === "GETADDRINFOREQWRAP" || type === "QUERYWRAP") && this.isProgram())
        this.noteLookup(resource);
    },
  }).enable();

  /** `isProgram` tells the program's code from the test runner's, and from what earlier seeds have left behind. */
  constructor(private readonly isProgram: () => boolean) {}

  private noteTimer(): void {
    const trace: { stack?: string } = {};
    Error.captureStackTrace(trace);
    const frames = trace.stack?.match(
      /(?<=^ +)at (?!.*(node:|(escapes|virtual-timers)\.c?[jt]s:)).*:\d+:\d+\)?$/gm,
    );
    this.realTimer =
      `\nThe program has set a real timer${frames ? ` ${frames[0]}` : ""}, which virtual time does not wait for.\n` +
      "Was the timer function saved before calling run? Use the global one, or load castaway/test first " +
      "(in Jest: --setupFiles castaway/test).";
  }

  private noteLookup({ hostname }: { hostname?: string }): void {
    const [host] = IN_PROCESS_HOST.exec(`${hostname}`) ?? [];
    if (!host) return;
    this.bypass ??= new Error(
      `castaway/test: a client looked up ${host} in DNS, but it's only reachable through the grpcOptions from ` +
        "options(). etcd3 ignores those when its auth option is set, so omit auth or use startCluster({ port: 0 })",
    );
  }

  stop(): void {
    this.hook.disable();
  }
}
