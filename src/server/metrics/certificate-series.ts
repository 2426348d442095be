/** The expiry of the certificates and CAs in use. */
import type { CertificateExpiry } from '../net/tls/certificate-expiry.ts';
import type { Series } from './series.ts';

export function certificateSeries(certificates: CertificateExpiry): Series {
  return {
    type: 'gauge',
    name: 'etcd_ts_certificate_expiry_timestamp_seconds',
    help: 'Unix time at which each certificate or trusted CA in use expires.',
    read: () =>
      certificates.all().map(({ use, file, subject, notAfterMs }) => ({
        labels: { file, subject, use },
        value: notAfterMs / 1000,
      })),
  };
}
