import path from 'node:path';
import { defined } from '../../../lib/assert.ts';
import { readTlsIdentity, type TlsIdentity } from '../tls-identity.ts';

/** Returns the path of a test certificate file. `make.sh` in that directory generates them. */
export function certificateFile(name: string): string {
  return path.join(import.meta.dirname, '../testdata/tls', name);
}

/** Returns the TLS identity with the named certificate that trusts the given CA. */
export function testTlsIdentity(name: string, authority = 'ca'): TlsIdentity {
  return defined(
    readTlsIdentity({
      cert: certificateFile(`${name}.pem`),
      key: certificateFile(`${name}.key`),
      ca: certificateFile(`${authority}.pem`),
    }),
    'all three TLS files are given',
  );
}
