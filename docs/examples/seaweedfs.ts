import { crc32 } from 'node:zlib';
import type { BuiltInClientTargetDefinition } from 'gong/target';

const SERVERS = ['master', 'volume', 'filer'];
const PORTS = ['s3.port.grpc', ...SERVERS.flatMap((one) => [`${one}.port`, `${one}.port.grpc`])];

/** SeaweedFS in one process, with a master, a volume server, a filer and the S3 gateway. */
export const target: BuiltInClientTargetDefinition = {
  client: { builtIn: 's3' },
  promises: () => ({ consistency: 'linearizable' }),
  nodes: 1,
  isHeavy: true,
  startNsMax: 90e9,
  launch: ({ host, clientPort, dataDir }) => ({
    command: 'weed',
    args: [
      `server -dir=. -ip=${host} -ip.bind=${host} -master.telemetry=false -volume.preStopSeconds=0`,
      `-s3 -s3.port=${clientPort} -s3.port.iceberg=0 -s3.localSocket=s3 -filer.localSocket=filer`,
      // These ports also name sockets in /tmp, so they must differ between simultaneous runs.
      ...PORTS.map((flag, i) => `-${flag}=${61_000 + (crc32(dataDir) % 640) * PORTS.length + i}`),
    ].flatMap((line) => line.split(' ')),
    env: { AWS_ACCESS_KEY_ID: 'gong-test', AWS_SECRET_ACCESS_KEY: 'gong-test-secret' },
    cwd: dataDir,
  }),
};
