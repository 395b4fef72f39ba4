import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { launchLocalCluster } from '../../../clusters/local/launch.ts';
import { nodeId } from '../../../contracts/names.ts';
import { defined } from '../../../lib/assert.ts';
import { ApiConnection, type ApiRequest, type ApiServer } from '../../../targets/kubernetes/api.ts';
import { KubernetesLauncher } from '../../../targets/kubernetes/launch.ts';
import { createTempDirectory, gong } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const API_SERVER = nodeId('n1');
const START_ATTEMPTS_MAX = 300;

export const kubernetesRunning: Scenario = {
  name: 'kubernetes-running',
  promise:
    'an API server that Gong starts is private; a run against a running one uses only the named ' +
    'credentials, saves none of them, and leaves no object behind',
  nightlyOnly: 'its runs of four seconds need a responsive API server',
  needs: ['kubernetes'],
  async run({ id, log }) {
    await using scratch = await createTempDirectory();
    const at = (name: string): string => path.join(scratch.path, name);
    const launcher = new KubernetesLauncher();
    await using cluster = await launchLocalCluster({
      target: launcher,
      nodes: 2,
      dataDir: at('data'),
      logDir: at('logs'),
      settings: { 'kubernetes.etcdMembers': '1' },
      clusterId: 'running',
    });
    const server = await waitUntilReady(() => launcher.findApiServer(cluster.url(API_SERVER)));
    const { url, credentials } = server;
    const { listening = [] } = (await cluster.readSockets(API_SERVER)) ?? {};
    must(listening.map(({ host }) => host).join() === '127.0.0.1', JSON.stringify(listening));
    const anonymous = await send(
      { url, credentials: { ...credentials, token: undefined } },
      VERSION,
    );
    must(anonymous.type === 'refused' && anonymous.status === 401, 'anonymous access is allowed');

    const token = defined(credentials.token, 'the server has no token');
    const ca = at('data/n1.secrets/apiserver.crt');
    const kubeconfig = {
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster: { server: url, 'certificate-authority': ca } }],
      users: [{ name: 'u', user: { token } }],
    };
    writeFileSync(at('config'), JSON.stringify(kubeconfig));
    writeFileSync(at('token'), `${token}\n`);
    const before = await listObjects(server);
    const byEndpoints = ['--endpoints', url, '--set', `kubernetes.cacert=${ca}`];
    const runs = [
      [0, '--kubeconfig', at('config')],
      [0, '--kubeconfig', at('config'), '--workload', 'leader-election'],
      [0, ...byEndpoints, '--set', `kubernetes.tokenFile=${at('token')}`],
      // Gong must not fall back on the credentials or the CA of the environment.
      [64, ...byEndpoints],
      [64, '--endpoints', url, '--set', `kubernetes.tokenFile=${at('token')}`],
    ] as const;
    for (const [exit, ...flags] of runs) {
      const args = ['run', '--target', 'kubernetes', '--duration', '4s', ...flags];
      const options = { id, exit, env: { KUBECONFIG: at('config') } };
      const { stdout, stderr } = await gong([...args, '--results-dir', at('results')], options);
      must(!(stdout + stderr).includes(token), 'the output contains the token');
    }
    const files = globSync([at('results/**'), at('logs/*')]).filter((file) =>
      statSync(file).isFile(),
    );
    must(
      files.every((file) => !readFileSync(file).includes(token)),
      'a file contains the token',
    );
    // No controller manager runs, so the deleted namespaces remain in the phase Terminating.
    const added = [...(await listObjects(server)).difference(before)];
    must(
      added.length === 3 && added.every((one) => /^namespaces gong-\w+ Terminating$/.test(one)),
      `the runs left ${added.join(', ')}`,
    );
    log(
      `three runs passed, ${files.length} files are free of the token; left: ${added.join(', ')}`,
    );
  },
};

const VERSION: ApiRequest = { method: 'GET', path: '/version' };

async function send(server: ApiServer, request: ApiRequest) {
  await using api = new ApiConnection(server);
  return await api.send(request, performance.now() + 10_000);
}

async function waitUntilReady(find: () => ApiServer | undefined): Promise<ApiServer> {
  for (let attempt = 0; attempt < START_ATTEMPTS_MAX; attempt++) {
    await sleep(200);
    const server = find();
    const ready = server && (await send(server, { method: 'GET', path: '/readyz' }));
    if (server !== undefined && ready?.type === 'answer') return server;
  }
  throw new Error('the API server did not start');
}

interface ListedObject {
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly status?: { readonly phase: string };
}

/** Lists the objects of the types that Gong creates, except those that the server creates itself. */
async function listObjects(server: ApiServer): Promise<Set<string>> {
  const names = new Set<string>();
  for (const type of [
    '/api/v1/namespaces',
    '/api/v1/configmaps',
    '/apis/coordination.k8s.io/v1/leases',
  ]) {
    const result = await send(server, { method: 'GET', path: type });
    must(result.type === 'answer', `cannot list ${type}`);
    for (const { metadata, status } of result.body['items'] as readonly ListedObject[]) {
      const { name, namespace = name } = metadata;
      if (name !== 'default' && !namespace.startsWith('kube-'))
        names.add(`${path.basename(type)} ${name} ${status?.phase}`);
    }
  }
  return names;
}
