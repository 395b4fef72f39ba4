import { readFileSync } from 'node:fs';
import path from 'node:path';
import { nemeses } from '../../../nemesis/index.ts';
import { maelstromWorkloads, namedWorkloads } from '../../../workloads/index.ts';
import { nemesesAsJson } from '../../cli/nemeses.ts';
import { CLUSTER_KINDS } from '../../plan/cluster-kinds/index.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import { listOptionsIn, OPTION_NAMES, OPTION_SPECS } from '../../lib/options/values.ts';
import type { OptionSpec } from '../../lib/options/table.ts';
import { TARGETS, targetsForWorkload } from '../../targets/index.ts';
import { describeForClients } from '../../targets/renamed-functions.ts';
import { findInCatalog, listVersions } from '../../targets/install/catalog.ts';
import { ROOT } from '../acceptance/gong.ts';
import { formatMarkdownTable, formatPlainText } from '../testing/markdown.ts';
import { ENVIRONMENT_VARIABLES } from './environment.ts';
import { listDocumentedFields } from './fields.ts';
import type { ServerPackageSpec } from '../../targets/install/programs.ts';

const CONFIG_FILE = 'src/experiments/nightly/config/config.ts';

const code = (...names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/** Formats the reference page of the registries, option tables and types of the product. */
export function formatTablesPage(): string {
  const sections = {
    Workloads: formatWorkloads(),
    Faults: formatFaults(),
    'Cluster kinds': formatClusterKinds(),
    Versions: formatVersions(),
    'Suite options': formatSuiteOptions(),
    'Environment variables': formatEnvironment(),
    'JSON output of gong run': formatRunJson(),
  };
  const blocks = Object.entries(sections).flatMap(([heading, body]) => [`## ${heading}`, ...body]);
  return `${['# Reference tables', 'This page is generated from the source.', ...blocks].join('\n\n')}\n`;
}

function formatWorkloads(): readonly string[] {
  const rows = Array.from(namedWorkloads.values(), (workload) => [
    code(workload.name),
    formatPlainText(workload.about),
    code(...describeForClients(workload).functions) +
      (workload.inSessions === true ? ', in sessions' : ''),
    code(describeForClients(workload).model),
    [
      ...(maelstromWorkloads.has(workload.name) ? [code('--bin')] : []),
      ...targetsForWorkload(workload),
    ].join(', '),
  ]);
  return [
    '`--workload` selects a workload. `gong workloads NAME` shows its settings and the bugs that it detects.\n' +
      'If a target returns `models` from `promises`, that list must contain the model.\n' +
      'The last column applies to the default read mode and settings of each target.',
    formatMarkdownTable([
      ['Workload', 'Operations', 'Functions that a target needs', 'Model', 'Targets'],
      ...rows,
    ]),
  ];
}

function formatFaults(): readonly string[] {
  const all = nemesesAsJson([...nemeses.values()], CLUSTER_KINDS).nemeses;
  const rows = all.map(({ kind, about, clusters, shapes, takesOwnWord }) => {
    const describeSupport = (name: string): string => {
      const { unsupportedFaults } = CLUSTER_KINDS.get(name) ?? {};
      const missing = shapes
        .map(({ shape }) => shape)
        .filter((shape) => unsupportedFaults?.has(`${kind}:${shape}`));
      return missing.length === 0 ? name : `${name} (without ${code(...missing)})`;
    };
    return [
      code(takesOwnWord ? `${kind}:FILE` : kind),
      formatPlainText(about),
      clusters.map(describeSupport).join(', '),
      code(...shapes.map(({ shape }) => shape)),
    ];
  });
  return [
    '`--nemesis` takes kinds, such as `partition`, and shapes, such as `partition:leader`. `gong nemeses KIND`\n' +
      'describes each shape and the evidence that it requires. A fault may also need support from the target or the\n' +
      'machine; see [Cluster kinds](#cluster-kinds) and [Faults](faults.md). Upgrades and downgrades need local processes.',
    formatMarkdownTable([['Kind', 'Effect', 'Cluster kinds', 'Shapes'], ...rows]),
  ];
}

function formatClusterKinds(): readonly string[] {
  const rows = Array.from(CLUSTER_KINDS.values(), ({ name, about, startsNodes }) => [
    name,
    formatPlainText(about),
    startsNodes ? 'Yes' : 'No',
  ]);
  return [
    formatMarkdownTable([['Kind', 'Nodes', 'Gong starts the nodes'], ...rows]),
    'A stack that `--compose` starts has the kind docker, but its file may rule out further faults.',
  ];
}

function formatVersions(): readonly string[] {
  const rows = [...TARGETS].flatMap(([name, make]) =>
    listVersions(name).flatMap((version) => {
      const program = findInCatalog(name, version);
      if (program === undefined) return [];
      const isDefault = version === findInCatalog(name)?.version;
      return [
        [
          code(name),
          (program.target === name ? '' : `${program.target} `) +
            version +
            (isDefault ? ' (default)' : ''),
          program.sources
            .map((one) => (one.type === 'debian' ? `Debian ${one.suite}` : 'conda-forge'))
            .join(', '),
          isDefault ? describeLeastVersion(program) : '',
          isDefault ? (make().container === undefined ? 'No' : 'Yes') : '',
        ],
      ];
    }),
  );
  const others = [...TARGETS.keys()].filter((name) => listVersions(name).length === 0);
  return [
    '`gong target fetch NAME@VERSION` [downloads](../systems/download.md) a version from the first source that\n' +
      'the machine has the tools for. It also accepts other releases of these sources. Debian bullseye, bookworm and trixie are the releases 11, 12 and 13.',
    formatMarkdownTable([
      ['Target', 'Version', 'Sources', 'Least version in `PATH`', '`--cluster docker`'],
      ...rows,
    ]),
    `Gong downloads no program for ${code(...others)}.`,
  ];
}

function describeLeastVersion({
  leastVersion = 'Only if none was fetched',
  runtime,
}: ServerPackageSpec): string {
  return runtime === undefined
    ? leastVersion
    : `${leastVersion}; needs ${runtime.target} ${runtime.leastVersion} or later`;
}

function formatSuiteOptions(): readonly string[] {
  const names = listOptionsIn('suite');
  const rows = names.map((name) => {
    const { help, negatedHelp } = OPTION_SPECS[name];
    const flag = flagOfOption(name, help === undefined);
    const about = help ?? `with false: ${negatedHelp}`;
    return [code(name), code(flag), describeType(OPTION_SPECS[name]), formatPlainText(about)];
  });
  return [
    'A [suite](../guides/nightly.md) in `gong.config.ts` has these properties:',
    formatFields(CONFIG_FILE, 'SuiteConfig', 'Property'),
    'An object in `targets` has these properties:',
    formatFields(CONFIG_FILE, 'SuiteTarget', 'Property'),
    '`options` takes the following options of [`gong run`](commands.md#gong-run). It does not take\n' +
      `${code(...OPTION_NAMES.filter((name) => !names.includes(name)))}.`,
    formatMarkdownTable([['Option', 'Flag', 'Type', 'Meaning'], ...rows]),
  ];
}

function describeType({ value, type }: OptionSpec): string {
  const types = {
    number: 'number or string',
    list: 'list of strings',
    files: 'string or list',
    names: 'string',
  };
  return value === undefined ? 'boolean' : types[type ?? 'names'];
}

function formatEnvironment(): readonly string[] {
  const formatTable = (isSet: true | undefined): string =>
    formatMarkdownTable([
      ['Variable', 'Meaning'],
      ...ENVIRONMENT_VARIABLES.filter((one) => one.isSet === isSet).map(({ names, about }) => [
        code(...names.map((name) => name.replace(/_$/, '_*'))),
        about,
      ]),
    ]);
  return [
    'Gong reads these variables:',
    formatTable(undefined),
    'Gong sets these variables for your programs:',
    formatTable(true),
  ];
}

function formatRunJson(): readonly string[] {
  return [
    '`gong run --json` prints one object with these fields. Durations and timestamps are in nanoseconds. Later\n' +
      'versions may add fields.',
    formatFields('src/report/json.ts', 'RunJson', 'Field'),
    'With `--dry-run`, the object holds the planned faults in `plan` instead. `--until-failure` prints the fields of the last\n' +
      'run with the outcome of all runs, and adds `repeats` and `confirmsFix`. If an error prevents the run, the\n' +
      'object has only `schema`, `exit` and `error`.',
  ];
}

function formatFields(file: string, type: string, title: string): string {
  const fields = listDocumentedFields(readFileSync(path.join(ROOT, file), 'utf8'), type);
  return formatMarkdownTable([
    [title, 'Meaning'],
    ...fields.map(({ name, about }) => [code(name), about.replaceAll('\n', ' ')]),
  ]);
}
