import { chmod, mkdir, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { splitArgs } from '../../../lib/text.ts';
import {
  ENCODED_PASSWORD,
  PASSWORD_PARTS,
  startSecuredMariadb,
  startSecuredPostgres,
  startSecuredRedis,
  tlsFile,
} from '../../testing/secured-servers.ts';
import { createTempDirectory, gong, type ProcessResult } from '../gong.ts';
import { listProcesses } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

/** The parts in which a wrong URL differs from the right one. */
interface UrlParts {
  readonly password: string;
  readonly host: string;
  readonly port: number;
  /** The CA file; undefined for a URL without TLS. */
  readonly ca: string | undefined;
}

const STORES = [
  {
    target: 'postgres',
    start: startSecuredPostgres,
    format: ({ password, host, port, ca }: UrlParts) =>
      `postgresql://gong:${password}@${host}:${port}/gong?` +
      (ca ? `sslmode=verify-full&channel_binding=require&sslrootcert=${ca}` : 'sslmode=disable'),
  },
  {
    target: 'mariadb',
    start: startSecuredMariadb,
    format: ({ password, host, port, ca }: UrlParts) =>
      `mysql://gong:${password}@${host}:${port}/gong?` +
      (ca ? `ssl-mode=VERIFY_IDENTITY&ssl-ca=${ca}` : 'ssl-mode=DISABLED'),
  },
  {
    target: 'redis',
    start: startSecuredRedis,
    format: ({ password, host, port, ca }: UrlParts) =>
      `redis${ca ? 's' : ''}://app:${password}@${host}:${port}/3${ca ? `?cacert=${ca}` : ''}`,
  },
];

const RIGHT = {
  password: ENCODED_PASSWORD,
  host: '127.0.0.1',
  ca: encodeURIComponent(tlsFile('ca.pem')),
};
const RUN_FLAGS =
  '--duration 4s --concurrency 4 --operation-timeout 20s --allow-documented --verbose';
const BENCH_FLAGS =
  '--operations write --connections 2 --workers 2 --rate 50/s --duration 2s --warmup 4s --max-error-rate 100%';

/** Percent-encoding and JSON change only the characters between the parts of the password. */
const hasSecret = (text: string): boolean => PASSWORD_PARTS.some((part) => text.includes(part));

export const providerUrls: Scenario = {
  name: 'provider-urls',
  promise:
    'PostgreSQL, MariaDB and Redis work from URLs with TLS and a password that needs escaping, wrong ' +
    'URLs are explained, and no output, result or command line contains the password',
  needs: ['postgres', 'mariadb', 'redis'],
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    await chmod(directory.path, 0o755);
    const exposed = new Set<string>();
    using _scan = setInterval(() => {
      for (const { command } of listProcesses(() => true))
        if (hasSecret(command)) exposed.add(command);
    }, 100);
    for (const { target, start, format } of STORES) {
      await using stack = new AsyncDisposableStack();
      const { ports, plainPort } = await start({ stack, directory: directory.path, id });
      const cwd = path.join(directory.path, `${target}-project`);
      await mkdir(cwd);
      const names = ['WRITER_URL', 'READER_URL'].slice(0, ports.length);
      const urls = ports.map((port, i) => [names[i], format({ ...RIGHT, port })]);
      const endpoints = `--target ${target} --endpoints ${names.map((name) => `env:${name}`).join()}`;
      const call = async (line: string, exit: number, changes = {}): Promise<ProcessResult> => {
        const env = { ...Object.fromEntries(urls), ...changes };
        const result = await gong(splitArgs(line), { id, cwd, env, exit });
        must(!hasSecret(result.stdout + result.stderr), `gong ${line} printed the password`);
        return result;
      };
      await call(`run ${endpoints} ${RUN_FLAGS}`, 0);
      log(`${target}: a run passes with ${names.join(' and ')}`);
      if (!isShort || target === 'redis') await reuseUrls(call, cwd, endpoints);
      const [port = 0] = ports;
      const mistakes = [
        ['a wrong password', { password: `${ENCODED_PASSWORD}x` }, /E467 .*denied access/],
        ['an unknown CA', { ca: encodeURIComponent(tlsFile('foreign-ca.pem')) }, /unknown CA/],
        ['another name', { host: 'localhost' }, /E485 .*another name/],
        ['a port without TLS', { port: plainPort }, /E485 .*does not offer TLS/],
        ['a URL without TLS', { ca: undefined }, /without TLS|requires TLS/],
      ] as const;
      for (const [mistake, change, expected] of mistakes.slice(0, isShort ? 2 : undefined)) {
        const wrong = { WRITER_URL: format({ ...RIGHT, port, ...change }) };
        const { stderr, seconds } = await call(`run ${endpoints} --verbose`, 64, wrong);
        must(expected.test(stderr), `${target} did not name ${mistake}: ${stderr}`);
        log(`${target}: ${mistake} is named after ${seconds.toFixed(1)} s`);
      }
      log(`${target}: ${await searchFiles(cwd)} files do not contain the password`);
    }
    must(exposed.size === 0, `the password was in the process list: ${[...exposed].join('; ')}`);
  },
};

/** Replays the latest run, runs a benchmark with worker processes, and removes the keys of all. */
async function reuseUrls(
  call: (line: string, exit: number) => Promise<ProcessResult>,
  cwd: string,
  endpoints: string,
): Promise<void> {
  const page = await readFile(path.join(cwd, 'results/latest/report.html'), 'utf8');
  const replay = /npx gong (run [\w :,/-]+)/.exec(page)?.[1] ?? '';
  must(replay.includes(endpoints), `the replay command does not name the variables: ${replay}`);
  await call(replay, 0);
  await call(`bench ${endpoints} ${BENCH_FLAGS}`, 0);
  const countRemoved = async (): Promise<readonly number[]> => {
    const { removed } = JSON.parse((await call('remove-keys results --json', 0)).stdout);
    return removed.map(({ keys }: { readonly keys: number }) => keys);
  };
  const counts = await countRemoved();
  must(counts.length === 3 && !counts.includes(0), `remove-keys removed ${counts.join()} keys`);
}

/** Returns the number of files. */
async function searchFiles(directory: string): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((one) => one.isFile())
    .map((one) => path.join(one.parentPath, one.name));
  must(
    files.some((file) => file.endsWith('manifest.json')),
    `${directory} has no results`,
  );
  for (const file of files)
    must(!hasSecret(file + (await readFile(file, 'utf8'))), `${file} contains the password`);
  return files.length;
}
