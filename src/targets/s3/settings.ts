import { choiceParser, integerParser } from '../../lib/setting-forms.ts';
import { defineSettings, type SettingsParser } from '../define-settings.ts';

export const BUCKET_PATTERN: RegExp = /^[a-z\d][\w.:-]{0,254}$/i;

export interface S3Settings {
  /** Empty if the user has named none. */
  readonly bucket: string;
  readonly credentials: 'test' | 'environment';
  readonly conditions: 'all' | 'if-match' | 'if-none-match' | 'none';
  readonly pageSize: number;
}

export const s3Settings: SettingsParser<S3Settings> = defineSettings(
  's3',
  'GONG-E922',
  {
    bucket: {
      type: {
        form: 'the name of a bucket',
        parse: (text) => (text === '' || BUCKET_PATTERN.test(text) ? text : undefined),
      },
      default: '',
      help: 'the bucket, unless the URL names one; on nodes that Gong starts, by default gong',
    },
    credentials: {
      type: choiceParser(['test', 'environment']),
      default: 'test',
      help: 'the login on nodes that Gong starts: gong-test with the secret gong-test-secret, or the AWS variables',
    },
    conditions: {
      type: choiceParser(['all', 'if-match', 'if-none-match', 'none']),
      default: 'all',
      help: 'the conditional writes that the store supports',
    },
    pageSize: {
      type: integerParser(1, 1000),
      default: '20',
      help: 'the number of objects that a listing requests at a time',
    },
  },
  { hideValues: true },
);
