import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { isTestDependencyAvailable } from '../../../dev/testing/present.ts';
import { START_SCRIPT, PATRONI_VERSION_SETTING } from './starter.ts';

const readPem = (name: string): string =>
  readFileSync(new URL(`../../../raft/node/testdata/tls/${name}`, import.meta.url), 'utf8');

test.runIf(await isTestDependencyAvailable('python'))(
  'Patroni starts only after etcd has its cluster version',
  { timeout: 120_000 },
  async () => {
    // Undefined stands for an etcd that does not serve yet.
    const versions = [undefined, 'not_decided', '3.0.0', '3.4.0'];
    const identity = { key: readPem('n1.key'), cert: readPem('n1.pem') };
    await using etcd = createServer(identity, (request, response) => {
      const etcdcluster = versions.shift();
      if (etcdcluster === undefined) request.socket.destroy();
      else response.end(JSON.stringify({ etcdserver: '3.4.23', etcdcluster }));
    });
    await once(etcd.listen(0, '127.0.0.1'), 'listening');
    const hosts = [`127.0.0.1:${(etcd.address() as AddressInfo).port}`];
    using folder = mkdtempDisposableSync(join(tmpdir(), 'gong-starter-'));
    mkdirSync(join(folder.path, 'patroni'));
    const files = {
      'start.py': START_SCRIPT,
      'key.pem': identity.key + identity.cert,
      'cert.pem': readPem('ca.pem'),
      'patroni.json': JSON.stringify({ etcd3: { hosts }, postgresql: { parameters: {} } }),
      'patroni/__init__.py': '',
      'patroni/version.py': "__version__ = '3.0.2'",
      'patroni/__main__.py': "def main(): print(open('patroni.json').read())",
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder.path, name), text);

    const { stdout } = await promisify(execFile)(
      'python3',
      ['-c', "import start; start.run_patroni('')"],
      { cwd: folder.path, env: { ...process.env, PGHOSTADDR: '127.0.0.1' } },
    );
    expect(versions).toEqual([]);
    expect(JSON.parse(stdout)).toMatchObject({
      postgresql: { parameters: { [PATRONI_VERSION_SETTING]: '3.0.2' } },
    });
  },
);
