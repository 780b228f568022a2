/** A path, or a `URL` of a file. */
export type Path = string | { readonly href: string };

/** The defaults are those of `seaworthy sweep --test-defaults`. */
export interface SweepOptions {
  /** Files, folders or names. Without any, the bundled scenarios and random ones run. */
  scenarios?: readonly Path[];
  /** Seeds per scenario. */
  seeds?: number;
  /** Each gives about 100 random scenarios. */
  swarmSeeds?: number;
  /** Further flags of the sweep, such as `["--for", "1m"]`. */
  options?: readonly string[];
}

/**
 * Runs `seaworthy sweep`, and throws an `AssertionError` with the first report and the command that replays it.
 * A sweep without a verdict, for example because nothing was run, throws an `Error`.
 *
 * @param system A JavaScript file that calls `serve`, or a command as an array of words.
 */
export function sweep(system: Path | readonly Path[], options?: SweepOptions): void;

export interface AsyncSweepOptions extends SweepOptions {
  /** An `AbortSignal`, such as that of the test. It ends the sweep, and the promise is rejected. */
  signal?: { readonly aborted: boolean };
}

/** Like `sweep`, but does not block, so that the test runner can stop it at its timeout. */
export function sweepAsync(system: Path | readonly Path[], options?: AsyncSweepOptions): Promise<void>;
