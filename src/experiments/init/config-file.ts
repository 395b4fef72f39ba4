export interface StarterSuiteOptions {
  readonly target: string;
  readonly name: string;
  /** The first run uses the first workload. Without a list, hunts use all workloads of the target. */
  readonly workloads?: readonly [string, ...string[]];
  /** Without a list, a nightly run draws the faults that the target survives. */
  readonly nemeses?: readonly string[];
  readonly options: Readonly<Record<string, string | number | readonly string[]>>;
  /** The command that builds the store, if it is known. */
  readonly build?: string | undefined;
  /** A comment for the generated file about the faults. */
  readonly hint: string;
}

const MINUTES_PER_COMBINATION = 5;
const DEFAULT_COMBINATIONS = 4;

export function computeBudgetMinutes({ workloads, nemeses }: StarterSuiteOptions): number {
  const combinations = (workloads?.length ?? 1) * (nemeses?.length ?? DEFAULT_COMBINATIONS);
  return MINUTES_PER_COMBINATION * combinations;
}

export function generateConfigFile(suite: StarterSuiteOptions): string {
  const { target, name, workloads, nemeses, options, build, hint } = suite;
  const literal = (value: string | number | readonly string[]) => {
    if (typeof value === 'object') return `[${value.map(toStringLiteral).join(', ')}]`;
    return typeof value === 'number' ? value : toStringLiteral(value);
  };
  const written = Object.entries(options).map(([option, value]) => `${option}: ${literal(value)}`);
  const lines = [
    `targets: [{ target: ${literal(target)}, name: ${literal(name)}, options: ${written.length === 0 ? '{}' : `{ ${written.join(', ')} }`} }],`,
    ...(workloads === undefined ? [] : [`workloads: ${literal(workloads)},`]),
    `// ${hint}`,
    ...(nemeses === undefined ? [] : [`nemeses: ${literal(nemeses)},`]),
    '// At least half of the budget goes to hunts.',
    'hunt: true,',
    ...(build === undefined
      ? []
      : ['// gong bisect runs this command at each commit.', `build: ${literal(build)},`]),
    `budget: '${computeBudgetMinutes(suite)}m',`,
  ];
  return `import { defineConfig } from 'gong/config';

export const config = defineConfig({
  suites: {
    nightly: {
${lines.map((line) => `      ${line}`).join('\n')}
    },
  },
});
`;
}

export function toStringLiteral(text: string): string {
  return `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
}
