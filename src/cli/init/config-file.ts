export interface FirstSuite {
  readonly target: string;
  readonly name: string;
  /** The first workload must suit every store of this kind, because the first run uses it. */
  readonly workloads: readonly [string, ...string[]];
  readonly options: Readonly<Record<string, string | number>>;
  /** A comment for the generated file that suggests more faults. */
  readonly hint: string;
}

export function configFile({ target, name, workloads, options, hint }: FirstSuite): string {
  const written = Object.entries(options)
    .map(([option, value]) => `${option}: ${typeof value === 'number' ? value : quoted(value)}`)
    .join(', ');
  return `import { defineConfig } from 'gong/config';

export const config = defineConfig({
  suites: {
    nightly: {
      targets: [{ target: ${quoted(target)}, name: ${quoted(name)}, options: { ${written} } }],
      workloads: [${workloads.map(quoted).join(', ')}],
      // ${hint}
      nemeses: [${'nodes' in options ? "'none', 'pause'" : "'none'"}],
      budget: '1h',
    },
  },
});
`;
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", '%27')}'`;
}
