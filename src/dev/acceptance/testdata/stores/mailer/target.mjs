// The variable DB holds the further members of `uses.db` as JSON. The clients use only the first instance.
const { DB } = process.env;
let firstUrl;

export const target = {
  name: 'mailer',
  nodes: 1,
  ...(DB && { uses: { db: { target: 'postgres', ...JSON.parse(DB) } }, startNsMax: 60e9 }),
  functions: ['read', 'write', 'mail', 'inbox'],
  resolveSettings: ({ bug = 'none', promise = 'linearizable' }) => ({ bug, promise }),
  promises: ({ settings }) => ({ consistency: settings.promise, note: 'a cache serves reads' }),
  launch: ({ clientPort, dataDir, settings, uses }) => ({
    command: process.execPath,
    args: ['./node.mjs', `${clientPort}`, settings.bug],
    cwd: `${dataDir}/spool`,
    env: { DATABASE_URL: uses?.db.url ?? '' },
  }),
  probe: (url) => fetch(url).then(() => ({})),
  connect: (url) => ({
    async invoke(call, deadlineNs) {
      const signal = AbortSignal.timeout(Math.ceil(deadlineNs / 1e6));
      const to = DB ? (firstUrl ??= url) : url;
      const response = await fetch(to, { method: 'POST', body: JSON.stringify(call), signal });
      return { type: 'ok', ...(await response.json()) };
    },
  }),
};
