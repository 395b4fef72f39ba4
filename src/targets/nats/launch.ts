import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { LaunchRequest, LaunchSpec } from '../../contracts/target.ts';
import { parseDuration } from '../../lib/duration.ts';
import type { FoundProgram } from '../install/find.ts';
import { requireRelease } from '../install/program-version.ts';
import { formatBlocks, toOptionTree } from '../server-options.ts';
import { DEFAULT_SYNC_INTERVAL, natsSettings } from './settings.ts';

/** A loopback address on which no node listens. */
const UNREACHABLE_ADVERTISE_HOST = '127.0.0.2';

/** Numbers, Booleans and sizes. Without quotes, the server would read the duration `2m` as two million. */
const UNQUOTED_VALUE_PATTERN =
  /^(?!\d+m$)(?:-?\d+(?:\.\d+)?|true|false|\d+[KMGTPEkmgtpe][Ii]?[Bb]?)$/;
const DURATION_OPTION_PATTERN =
  /(?:interval|timeout|deadline|duration|period|window|ttl|_age|wait|delay|thresholds?|reconnect)$/i;

/** In any option but a duration, `2m` is the same as `2M`. */
function normalizeOption({ name, value }: { name: string; value: string }) {
  const isMillions = /^\d+m$/.test(value) && !DURATION_OPTION_PATTERN.test(name);
  return { name: name.toLowerCase(), value: isMillions ? value.toUpperCase() : value };
}

/** Returns the command of one server with JetStream enabled. */
export function natsLaunchSpec(request: LaunchRequest, program: FoundProgram): LaunchSpec {
  const { node, dataDir, host, clientPort, peers } = request;
  const args = [
    ...writeConfigFile(request, program),
    '--jetstream',
    `--server_name=${node}`,
    `--store_dir=${dataDir}`,
    `--addr=${host}`,
    `--port=${clientPort}`,
    ...(peers.length === 0 ? [] : clusterFlags(request)),
  ];
  return { command: program.file, args, env: program.env };
}

/** Returns the flag that names the file. Most options have no flag of their own. */
function writeConfigFile({ dataDir, settings }: LaunchRequest, program: FoundProgram): string[] {
  const { syncInterval } = natsSettings.parse(settings);
  const options: { name: string; value: string }[] = [...natsSettings.serverOptions(settings)];
  if (syncInterval !== DEFAULT_SYNC_INTERVAL) {
    requireRelease(program, '2.10', 'nats.syncInterval');
    const value = syncInterval === 'always' ? syncInterval : `${parseDuration(syncInterval)}ns`;
    options.push({ name: 'jetstream.sync_interval', value });
  }
  if (options.length === 0) return [];
  // The file lies beside the data directory, which disk faults may damage.
  const file = `${path.resolve(dataDir)}.conf`;
  mkdirSync(path.dirname(file), { recursive: true });
  const tree = toOptionTree(options.map(normalizeOption));
  writeFileSync(file, formatBlocks(tree, UNQUOTED_VALUE_PATTERN));
  return [`--config=${file}`];
}

function clusterFlags({ host, peerPort, peers }: LaunchRequest): readonly string[] {
  return [
    '--cluster_name=gong',
    `--cluster=nats://${host}:${peerPort}`,
    `--routes=${peers.map((peer) => `nats://${peer.host}:${peer.port}`).join(',')}`,
    // Servers gossip and dial advertised addresses, and a real one would bypass the links.
    `--cluster_advertise=${UNREACHABLE_ADVERTISE_HOST}:${peerPort}`,
  ];
}
