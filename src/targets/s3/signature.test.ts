import aws4 from 'aws4';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodePath, encodeQuery, RequestSigner } from './signature.ts';

const CREDENTIALS = { accessKey: 'AKID', secretKey: 'se/cr+et', sessionToken: 'to/ken==' };
const HOST = 'store.test:9000';

/** Returns the header of Gong and that of the package `aws4`, which canonicalizes the request itself. */
function signTwice(key: string, prefix: string, body: string, now: Date, signer: RequestSigner) {
  const [path, query] = [encodePath(`/bucket/${key}`), encodeQuery({ prefix, 'list-type': '2' })];
  const headers = { host: HOST, 'if-match': '"a  b"' };
  const { authorization, ...sent } = signer.sign(
    { method: 'PUT', path, query, headers, body },
    now,
  );
  // This form encodes other characters than Gong's, and has another order.
  const loosePath = `/bucket/${key}`.split('/').map(encodeURIComponent).join('/');
  const other = new aws4.RequestSigner(
    {
      service: 's3',
      region: 'eu-west-1',
      method: 'PUT',
      path: `${loosePath}?prefix=${encodeURIComponent(prefix)}&list-type=2`,
      headers: sent,
      doNotModifyHeaders: true,
    },
    { accessKeyId: CREDENTIALS.accessKey, secretAccessKey: CREDENTIALS.secretKey },
  );
  other.datetime = sent['x-amz-date'] ?? '';
  return [authorization, other.sign().headers?.['Authorization']];
}

test.each(['plain', 'a b', 'a+b', 'größe/ключ/鍵😀', "a=b&c?d#e%20!'()*~", 'a//b/'])(
  'the signature for the key %s agrees with an independent implementation',
  (key) => {
    const signer = new RequestSigner(CREDENTIALS, 'eu-west-1');
    const [own, other] = signTwice(key, key, '"ü"', new Date('2027-01-08T23:59:59.999Z'), signer);
    expect(own).toMatch(/^AWS4-HMAC-SHA256 Credential=AKID\/20270108\/eu-west-1\/s3\//);
    expect(own).toBe(other);
  },
);

test('one signer agrees with it for any key, and across days', () => {
  const signer = new RequestSigner(CREDENTIALS, 'eu-west-1');
  const text = fc.string({ unit: 'grapheme' });
  const time = fc.date({ min: new Date(0), max: new Date(4e12), noInvalidDate: true });
  fc.assert(
    fc.property(text, text, text, time, (...request) => {
      const [own, other] = signTwice(...request, signer);
      expect(own).toBe(other);
    }),
  );
});
