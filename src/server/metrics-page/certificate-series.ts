/** The expiry of the certificates and CAs in use. */
import type { CertificateExpiry } from '../net/tls/certificate-expiry.ts';
import type { Series } from './series.ts';

export function certificateSeries(certificates: CertificateExpiry): Series[] {
  const timestamps = (field: 'notAfterMs' | 'warnFromMs') => () =>
    certificates.all().map(({ use, file, subject, [field]: timeMs }) => ({
      labels: { file, subject, use },
      value: timeMs / 1000,
    }));
  return [
    {
      type: 'gauge',
      name: 'etcd_ts_certificate_expiry_timestamp_seconds',
      help: 'Unix time at which each certificate or trusted CA in use expires.',
      read: timestamps('notAfterMs'),
    },
    {
      type: 'gauge',
      name: 'etcd_ts_certificate_warning_timestamp_seconds',
      help: 'Unix time from which each is due for renewal: 30 days before its expiry, or a third of its lifetime if that is less.',
      read: timestamps('warnFromMs'),
    },
  ];
}
