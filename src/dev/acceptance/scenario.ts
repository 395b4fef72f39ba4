export interface ScenarioContext {
  /** CI runs the short form, which makes the same checks with fewer repetitions. */
  readonly isShort: boolean;
  /** The tag of every process that the scenario starts. */
  readonly id: string;
  /** Logs one observation. */
  readonly say: (line: string) => void;
}

export interface Scenario {
  readonly name: string;
  /** The guarantee that the scenario tests, in one line. */
  readonly promise: string;
  /**
   * What it proves depends on times, or it works so little that such a one may run beside it: the short
   * form keeps these apart from the others.
   */
  readonly isQuiet?: boolean;
  /** Throws if the guarantee does not hold. */
  readonly run: (context: ScenarioContext) => Promise<void>;
}

export function must(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}
