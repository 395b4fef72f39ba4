import { HttpClient, type TargetDefinition } from 'gong/target';
import { connect } from './client.ts';
import names from './names.json' with { type: 'json' };

/** Older releases of Gong do not know the declaration `steps`. */
const IS_OLD_GONG = process.env['GOTXN_OLD_GONG'] === '1';
const BUG_SETTINGS = ['none', ...names.early, ...names.late];
const MODELS = [
  'register',
  'cas-register',
  'kv',
  'counter',
  'grow-counter',
  'set',
  'append-list',
  'txn-kv',
  'list-append',
  'rw-transactions',
];

/** `GOTXN_PROGRAM` is the path of the built server. `README.md` describes the settings. */
export const target: TargetDefinition = {
  name: 'go-txn',
  functions: ['read', 'write', 'cas', 'get', 'put', 'delete', 'append', 'add', 'incr', 'txn'],
  nodes: 6,
  roles: [
    { name: 'coordinator', nodes: 1, servesClients: false },
    { name: 'storage', nodes: 3, servesClients: false },
    { name: 'frontend', isFrontend: true },
  ],
  survives: ['partition', 'kill', 'pause', 'slow', 'reset', 'flap', 'power', 'clock'],
  simultaneous: true,
  promises: () => ({
    consistency: 'linearizable',
    isolation: 'strict-serializable',
    models: MODELS,
    ...(!IS_OLD_GONG && { steps: ['range', 'wait'] }),
  }),
  resolveSettings({ bug = 'none', gcLifetimeMs = '3000', moveEveryMs = '3000', ...others }) {
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) {
      throw new Error(
        `unknown setting ${unknown}; the settings are bug, gcLifetimeMs and moveEveryMs`,
      );
    }
    const name = /^\d+$/.test(bug) ? `txn-${bug.padStart(2, '0')}` : bug;
    if (!BUG_SETTINGS.includes(name)) {
      throw new Error(`unknown bug ${bug}; names.json lists the valid names`);
    }
    const times = { gcLifetimeMs, moveEveryMs };
    for (const [setting, value] of Object.entries(times)) {
      if (!/^(?:0|[1-9]\d{0,8})$/.test(value)) {
        throw new Error(`${setting} must be from 0 to 999999999, not ${value}`);
      }
    }
    return { bug: name, ...times };
  },
  launch(request) {
    const command = process.env['GOTXN_PROGRAM'] ?? '';
    if (command === '') {
      throw new Error(`set GOTXN_PROGRAM to the result of go build in ${import.meta.dirname}`);
    }
    return { command, args: [JSON.stringify(request)] };
  },
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const { status } = await http.request({ method: 'GET', path: '/status' }, timeoutNs);
    return status === 200 ? {} : undefined;
  },
  connect,
};
