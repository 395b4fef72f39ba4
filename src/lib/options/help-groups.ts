import type { OptionEffect } from './table.ts';
import { OPTION_SPECS, type OptionName } from './values.ts';

interface HelpGroup {
  readonly heading: string;
  /** The group takes the options with these effects, unless another group names them. */
  readonly effects?: readonly OptionEffect[];
  readonly names?: readonly OptionName[];
}

export const OUTPUT_HEADING = 'Output:';

/** The groups of `--help`, in their order. A new option needs no entry, because it has an effect. */
const HELP_GROUPS: readonly HelpGroup[] = [
  { heading: 'System under test:', effects: ['store', 'setup'] },
  {
    heading: 'Workload:',
    effects: ['load'],
    names: ['readMode', 'readFrom', 'sessions', 'isolation', 'seed', 'untilFailure', 'bisect'],
  },
  {
    heading: 'Faults:',
    effects: ['faults'],
    names: ['hookTimeout', 'from', 'to', 'spares', 'storageModel'],
  },
  { heading: 'Checks and limits:', effects: ['checks', 'limits'] },
  {
    heading: 'Maelstrom nodes:',
    names: ['bin', 'latency', 'latencyDist', 'topology', 'logStderr'],
  },
  { heading: 'Compose stacks:', names: ['compose', 'services', 'ports', 'dataDir', 'egress'] },
  { heading: 'Running clusters:', names: ['endpoints', 'kubeconfig', 'requestLimit'] },
  {
    heading: 'Faults in running clusters:',
    names: [
      'ssh',
      'sshUnit',
      'sshPid',
      'sshStart',
      'sshStop',
      'sshLog',
      'pods',
      'context',
      'namespace',
      'toolsImage',
      'containers',
      'peerAddresses',
    ],
  },
  { heading: OUTPUT_HEADING, effects: ['invocation'] },
];

export const HELP_HEADINGS: readonly string[] = HELP_GROUPS.map(({ heading }) => heading);

export function findHelpHeading(name: OptionName): string {
  const group =
    HELP_GROUPS.find(({ names }) => names?.includes(name)) ??
    HELP_GROUPS.find(({ effects }) => effects?.includes(OPTION_SPECS[name].affects));
  return group?.heading ?? 'Options:';
}
