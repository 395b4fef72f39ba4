/** Runs a Redis server or Sentinel behind a relay. Usage: `node wrapper.ts JSON`. */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { SECOND } from '../../lib/duration.ts';
import { startRelay } from '../relay/announced.ts';
import { runAndExit } from '../relay/run-and-exit.ts';
import { openTcpConnection, startTcpRelay } from '../relay/tcp.ts';
import { Connection } from './connection.ts';
import type { RedisWrapperConfig } from './launch.ts';
import { isErrorReply } from './reply.ts';

// Gong generated this argument, so it needs no validation.
const launch = JSON.parse(process.argv[2] ?? '') as RedisWrapperConfig;
const { config, server, setup } = launch;
if (config !== undefined && !existsSync(config.file)) {
  // Write atomically: with an empty file after a kill, a replica would start as a primary.
  writeFileSync(`${config.file}.new`, `${config.lines.join('\n')}\n`, { flush: true });
  renameSync(`${config.file}.new`, config.file);
}
if (launch.relay === undefined)
  await startTcpRelay(launch.behindLinks, () => openTcpConnection(server));
else await startRelay(launch.relay);
await Promise.all([runAndExit(launch), sendSetupCommand()]);

/** Sends the setup command, retrying until the server listens. */
async function sendSetupCommand(): Promise<void> {
  if (setup === undefined) return;
  await using connection = new Connection(`redis://${server.host}:${server.port}`);
  for (;;) {
    await sleep(20);
    const sent = await connection.sendAndReadReply(setup, SECOND);
    if (sent.type !== 'reply') continue;
    if (isErrorReply(sent.reply))
      process.stderr.write(`${setup.join(' ')}: ${sent.reply.refusal}\n`);
    return;
  }
}
