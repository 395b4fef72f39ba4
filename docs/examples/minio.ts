import { dirname } from 'node:path';
import type { BuiltInClientTargetDefinition } from 'gong/target';

/** MinIO. A cluster needs `--nodes 4 --cluster netns`, because peers and clients share one port. */
export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 's3' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 1,
  isHeavy: true,
  startNsMax: 90e9,
  launch({ host, clientPort, dataDir, nodes }) {
    const drives = nodes.map((n) => `http://${n.host}:${n.clientPort}${dirname(dataDir)}/${n.id}`);
    const flags = ['--quiet', `--address=${host}:${clientPort}`, `--certs-dir=${dataDir}/certs`];
    return {
      command: 'minio',
      args: ['server', ...flags, ...(nodes.length > 1 ? drives : [dataDir]).map((d) => `${d}/d`)],
      env: {
        MINIO_ROOT_USER: 'gong-test',
        MINIO_ROOT_PASSWORD: 'gong-test-secret',
        MINIO_BROWSER: 'off',
        MINIO_UPDATE: 'off',
        MINIO_CALLHOME_ENABLE: 'off',
        MINIO_CI_CD: 'on', // Accepts drives on the root disk.
      },
    };
  },
};
