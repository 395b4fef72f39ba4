import { readFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../acceptance/gong.ts';
import { type DocumentedField, listDocumentedFields } from './fields.ts';

const INTRODUCTION = `# Target files

This page is generated from the source. It lists the members of a target file, and the types of their arguments and
results. [Writing a target file](../guides/own-store.md) has a complete example.

A member with \`?\` is optional. A name with \`Ns\` holds nanoseconds, and a \`NodeId\` is a name such as \`n1\`.`;

const BUILT_IN_CLIENT_RULES = `- The target inherits neither the weaknesses nor the faults of the built-in target. With \`postgres\`, Gong expects PostgreSQL's isolation guarantees, unless \`promises\` returns \`isolation\`.
- The default probe of \`redis\` sends \`PING\` and \`CLUSTER INFO\`, that of \`etcd\` reads the role and the term, that of \`postgres\` tells standbys from primaries, and that of \`s3\` creates the bucket. To declare \`protocol\`, write your own \`probe\`. The same holds for \`hasLeader\`, except with \`etcd\`.
- Only the default read mode of the built-in target is available, unless \`readModes\` lists others. \`functions\` can narrow the operations.
- The client's settings, such as \`postgres.user\`, work with \`--set\`, and \`resolveSettings\` can return defaults for them.
- In \`definiteErrors\`, an error of PostgreSQL begins with its SQLSTATE.

The object has these members:`;

const CUSTOM_NEMESIS = 'src/contracts/custom-nemesis.ts';

/** The types in the order of the page. The default file is `src/contracts/target.ts`. */
const SECTIONS: readonly (readonly [type: string, introduction: string, file?: string])[] = [
  ['TargetDefinition', 'A target file exports this object as `target`, or as its default export.'],
  [
    'DriverTargetDefinition',
    "A target file with a [driver](../guides/drivers.md) has `client` in place of `connect`. Its other members are optional, and default to the driver's handshake.",
  ],
  [
    'BuiltInClient',
    'A `BuiltInClientTargetDefinition` has this object as `client`, in place of `connect`, to [use a built-in client](../guides/own-store.md#use-a-built-in-client). Of its other members, only `promises` is required.\n\n' +
      BUILT_IN_CLIENT_RULES,
  ],
  [
    'ConnectOptionsWithSettings',
    '`connect` receives these options. `gong/target` exports the type as `ConnectOptions`.',
  ],
  [
    'ClientDefinition',
    '`connect` returns a client, which must follow the [rules for clients](../guides/own-store.md#rules-for-clients).',
  ],
  ['NodeStatus', '`probe` returns this status for a node that is serving.'],
  ['PromiseContext', '`promises` receives this description of the run.'],
  ['ConsistencyPromise', '`promises` returns one of the two values of `consistency`.'],
  [
    'Weakness',
    'Each entry of `weaknesses` is a [documented weakness](excuses.md#documented-weaknesses).',
    'src/contracts/anomaly.ts',
  ],
  ['ClockOffsetPromise', '`clockOffset` limits the [clock faults](clock-faults.md#declarations).'],
  [
    'LeasePromise',
    '`leases` configures the check of [lease timing](clock-faults.md#lease-timing).',
  ],
  [
    'LaunchRequest',
    '`launch` and the functions of `container` receive this description of one node. A `StartedNode` also has its client `url`.',
  ],
  [
    'LaunchDefinition',
    "`launch` returns this command. A relative path is resolved against the node's working directory, and then against the directory of the target file.",
  ],
  [
    'ContainerDefinition',
    '`container` needs either `image` or `dockerfile`. A `PerNode` is a value, or a function that returns the value for a `LaunchRequest`.',
  ],
  ['NodeRole', 'Each entry of `roles` describes one kind of node.', 'src/lib/roles.ts'],
  [
    'ServerDefinition',
    'Each entry of `uses` describes a server of your [service](../guides/services.md).',
    'src/contracts/servers.ts',
  ],
  [
    'ServerAddress',
    '`launch` receives the address of each server in `uses`.',
    'src/contracts/servers.ts',
  ],
  [
    'HuntSettings',
    "A [hunt](../guides/hunt.md) applies `huntSettings`. They must not weaken the store's guarantee.",
  ],
  [
    'NemesisDefinition',
    'Each entry of `faults`, and the export of a [fault file](../guides/custom-workloads.md#write-a-fault-file), is the result of `defineNemesis` with these members.',
    CUSTOM_NEMESIS,
  ],
  [
    'FaultContext',
    'The functions of a custom fault receive this context. A `FaultNode` has an `id` such as `n1`, a client `url`, and its `role` if the target has roles.',
    CUSTOM_NEMESIS,
  ],
  [
    'FaultControls',
    "`cluster` has these controls, whose effects Gong undoes after the fault. A `LinkEnd` is a node, or `'clients'` with the effect `disturbs-clients`. `kill`, `pause` and `erase` wait for the end of a storage fault or of `rolling`, outside the time of `--hook-timeout`. Those faults in turn wait while the custom fault holds a node killed or paused.",
    CUSTOM_NEMESIS,
  ],
  ['SnapshotTraits', '`snapshots` has these members.'],
  [
    'TargetAdmin',
    "`admin` is an `AdminDefinition`, which has these functions; [Membership changes](faults.md#membership-changes) has an example. Their argument `nodes` has the addresses and data directories of all nodes. An `AdminOutcome` is `{ type: 'done' }`, `{ type: 'refused', error }` or `{ type: 'unknown', error }`.",
  ],
  [
    'MembersDefinition',
    '`admin.members` returns these `Members`. Nodes have the names that Gong gives them.',
  ],
  [
    'FootprintDefinition',
    '`footprint` has these functions; see [The data of a running cluster](existing-data.md).',
    'src/contracts/footprint.ts',
  ],
  [
    'VolatileDataSearch',
    '`findVolatileData` receives this request. `removeKeys` receives only `urls` and `timeoutNs`.',
    'src/contracts/footprint.ts',
  ],
  ['VolatileData', '`findVolatileData` returns this description.', 'src/contracts/footprint.ts'],
];

/** Formats the reference page of target files from the comments of their types. */
export function formatTargetFilePage(): string {
  const blocks = SECTIONS.flatMap(([type, introduction, file = 'src/contracts/target.ts']) => {
    const fields = listDocumentedFields(readFileSync(path.join(ROOT, file), 'utf8'), type);
    return [`## ${type}`, introduction, fields.map(formatField).join('\n')];
  });
  return `${[INTRODUCTION, ...blocks].join('\n\n')}\n`;
}

function formatField({ signature, about }: DocumentedField): string {
  const text = about.replaceAll(/^@param (\w+) -/gm, '- Parameter `$1`:').replaceAll('\n', '\n  ');
  return `- \`${signature}\`\\\n  ${text}`;
}
