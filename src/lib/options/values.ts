import { EXCLUDED_EFFECTS, type OptionScope, type OptionSpec, RUN_OPTIONS } from './table.ts';

type Table = typeof RUN_OPTIONS;
export type OptionName = keyof Table;

/** The names of the options whose entries in the table have this shape. */
export type NamesWith<Shape> = {
  [Name in OptionName]: Table[Name] extends Shape ? Name : never;
}[OptionName];

export type NamesIn<Scope extends OptionScope> = Exclude<
  NamesWith<{ affects: unknown; notIn?: readonly Exclude<OptionScope, Scope>[] }>,
  NamesWith<{ affects: (typeof EXCLUDED_EFFECTS)[Scope][number] }>
>;

/** The options that a user or a file has set. The code that uses a value validates it. */
export type GivenOptions = {
  readonly [Name in OptionName]?: Table[Name] extends { type: 'list' }
    ? readonly string[]
    : Table[Name] extends { type: 'files' }
      ? string | readonly string[]
      : Table[Name] extends { value: string }
        ? string
        : boolean;
};

/** The options of a run, including the defaults. */
export type RunFlags = GivenOptions &
  Required<Pick<GivenOptions, NamesWith<{ default: string } | { type: 'list' }>>> & {
    /** Set by comparisons: runs with different scopes share no module of a target file. */
    readonly moduleScope?: string;
    /** Set by comparisons of staleness: every variant measures its lag, and waits for its replicas. */
    readonly measuresLag?: boolean;
  };

export const OPTION_SPECS: Readonly<Record<OptionName, OptionSpec>> = RUN_OPTIONS;
export const OPTION_NAMES = Object.keys(RUN_OPTIONS) as readonly OptionName[];

export const DEFAULT_RUN_FLAGS = collectOptions((name) =>
  OPTION_SPECS[name].type === 'list' ? [] : OPTION_SPECS[name].default,
) as RunFlags;

/** Builds options in the order of the table, without those whose value is undefined. */
export function collectOptions(valueOf: (name: OptionName) => unknown): GivenOptions {
  const entries = OPTION_NAMES.map((name) => [name, valueOf(name)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

export function listOptionsIn(scope: OptionScope): readonly OptionName[] {
  const excluded = listOptionsAffecting(...EXCLUDED_EFFECTS[scope]);
  return OPTION_NAMES.filter(
    (name) => !excluded.includes(name) && OPTION_SPECS[name].notIn?.includes(scope) !== true,
  );
}

export function listOptionsAffecting(...effects: OptionSpec['affects'][]): readonly OptionName[] {
  return OPTION_NAMES.filter((name) => effects.includes(OPTION_SPECS[name].affects));
}

export function pickOptions(options: GivenOptions, names: readonly OptionName[]): GivenOptions {
  return collectOptions((name) => (names.includes(name) ? options[name] : undefined));
}

export function omitOptions(options: GivenOptions, names: readonly OptionName[]): GivenOptions {
  return collectOptions((name) => (names.includes(name) ? undefined : options[name]));
}

/** Later options replace earlier ones, but lists add up. A setting keeps only its last value. */
export function mergeOptions(...layers: readonly (GivenOptions | undefined)[]): GivenOptions {
  return collectOptions((name) => {
    const { type, value } = OPTION_SPECS[name];
    if (type === 'files') return layers.findLast((layer) => layer?.[name] !== undefined)?.[name];
    const values = layers.flatMap((layer) => layer?.[name] ?? []);
    if (values.length === 0 || value === undefined) return values.at(-1);
    if (type !== 'list' && type !== 'names') return String(values.at(-1));
    const keyOf = (text: string) => (name === 'set' ? text.split('=')[0] : text);
    const distinct = [...new Map(values.map(String).map((text) => [keyOf(text), text])).values()];
    return type === 'list' ? distinct : distinct.join(',');
  });
}

/** Returns the options of the same run with the faults of a schedule, or without faults. */
export function replaceFaults(options: GivenOptions, schedule?: string): GivenOptions {
  const others = omitOptions(options, listOptionsAffecting('faults'));
  if (schedule !== undefined) return { ...others, schedule };
  // The option must be explicit, because a planted bug brings its own default faults.
  return { ...omitOptions(others, ['from', 'to']), nemesis: 'none' };
}
