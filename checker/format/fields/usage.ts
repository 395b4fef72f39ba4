/** How a reader used the fields of a file. */
export interface FieldUsage {
  /** Maps each field that was read to Gong's name for it. */
  readonly used: Readonly<Record<string, string>>;
  /** The fields that were not read, apart from the standard fields of Gong and Jepsen. */
  readonly ignored: readonly string[];
}

/** A value of an ignored field that contradicts how its operation was read. */
export interface FieldConflict {
  readonly name: string;
  readonly value: string;
  readonly line: number;
  /** The field that a mapping would read it as. */
  readonly role: string;
  /** Whether the field is a flag whose absence from earlier entries may mean false. */
  readonly isLate?: boolean;
}

/** Ignored fields whose values suggest a meaning, which the rest of the history may rule out. */
export interface SuspectFields {
  /** A boolean that varies among successful CAS operations. */
  readonly applied?: string;
  /** A field with data in a read of nil. */
  readonly output?: string;
  /** A field that names one session for transactions of several processes. */
  readonly process?: string;
}

/** The doubts about operations that have one time and a duration. */
export interface DurationUsage {
  /** The field that was read as the start of each operation, although it may be the end. */
  readonly assumedStart: string | undefined;
  /** The last digit of the times or the durations. An operation may have lasted this much longer. */
  readonly roundingNs: number;
}

/** The usage of a file's fields, and the doubts that it leaves about a verdict. */
export interface FieldReport extends FieldUsage {
  /** The first conflict. No verdict on the history is reliable if there is one. */
  readonly conflict?: FieldConflict | undefined;
  /** An ignored field that seems to hold the value that a write replaced. */
  readonly previousValueField?: string | undefined;
  readonly suspects?: SuspectFields | undefined;
  /** For each function that writes, the number of successful operations with an `output` field. */
  readonly writesWithOutput?: ReadonlyMap<string, number>;
  /** Whether the unit of the timestamps is only an assumption. */
  readonly isTimeUnitAssumed?: boolean;
  readonly durations?: DurationUsage;
}

/** Combines the reports on the logs of one history. */
export function mergeFieldReports(reports: readonly FieldReport[]): FieldReport {
  const writesWithOutput = new Map<string, number>();
  for (const [f, count] of reports.flatMap((report) => [...(report.writesWithOutput ?? [])]))
    writesWithOutput.set(f, (writesWithOutput.get(f) ?? 0) + count);
  const durations = reports.flatMap((report) => report.durations ?? []);
  return {
    used: Object.fromEntries(reports.flatMap(({ used }) => Object.entries(used))),
    ignored: [...new Set(reports.flatMap(({ ignored }) => ignored))],
    previousValueField: reports.map((report) => report.previousValueField).find(Boolean),
    suspects: Object.fromEntries(reports.flatMap(({ suspects = {} }) => Object.entries(suspects))),
    writesWithOutput,
    isTimeUnitAssumed: reports.some((report) => report.isTimeUnitAssumed),
    ...(durations.length > 0 && {
      durations: {
        assumedStart: durations.map(({ assumedStart }) => assumedStart).find(Boolean),
        roundingNs: Math.max(...durations.map(({ roundingNs }) => roundingNs)),
      },
    }),
  };
}

/** Formats a field name for a message, with quotes unless it is a short, plain name. */
export function formatFieldName(name: string): string {
  if (/^[\p{L}\p{N}_.?/@ ()-]{1,60}$/u.test(name)) return name;
  return JSON.stringify(name.length > 60 ? `${name.slice(0, 59)}…` : name);
}
