/** What Go's `crypto/x509` says of the chains in `judged-chains.ts`; undefined if it trusts them. */
export const goVerdicts: Readonly<Record<string, string | undefined>> = {
  'signed by a root': undefined,
  'only the issuing authority is trusted': undefined,
  'the issuing authority is shown': undefined,
  'the issuing authority is missing': 'x509: certificate signed by unknown authority',
  'shown in disorder, with others': undefined,
  'the trusted one is shown as well': undefined,
  'of another authority': 'x509: certificate signed by unknown authority',
  'its root is shown, but not trusted': 'x509: certificate signed by unknown authority',
  'trusted by itself': undefined,
  'trusted by itself, its issuer not': undefined,
  'signed by itself': 'x509: certificate signed by unknown authority',
  'authorities that sign one another': 'x509: certificate signed by unknown authority',
  'a renewed authority, the old serial named': undefined,
  'old and new of one name, signed by the old': undefined,
  'old and new of one name, signed by the new': undefined,
  'the old issuing authority is trusted, the new one shown': undefined,
  'old and new issuing authority are shown': undefined,
  'one name, another key':
    'x509: certificate signed by unknown authority (possibly because of "x509: ECDSA verification failure" while trying to verify candidate authority certificate "ca")',
  'one name, another key, but its identifier':
    'x509: certificate signed by unknown authority (possibly because of "x509: ECDSA verification failure" while trying to verify candidate authority certificate "ca")',
  'the identifier of another key': undefined,
  'a root that a trusted one has signed': undefined,
  'too many authorities of one name':
    'x509: signature check attempts limit reached while verifying certificate chain',
  expired: 'x509: certificate has expired or is not yet valid: current time NOW is after LIMIT',
  'not yet valid':
    'x509: certificate has expired or is not yet valid: current time NOW is before LIMIT',
  'below an expired root':
    'x509: certificate has expired or is not yet valid: current time NOW is after LIMIT',
  'below an expired root, and its renewed one': undefined,
  'below an expired authority':
    'x509: certificate has expired or is not yet valid: current time NOW is after LIMIT',
  'a key without digitalSignature': undefined,
  'for servers only': 'x509: certificate specifies an incompatible key usage',
  'for any use': undefined,
  'below a root for servers only': 'x509: certificate specifies an incompatible key usage',
  'below an authority for servers only': 'x509: certificate specifies an incompatible key usage',
  'an extension that nobody knows': 'x509: unhandled critical extension',
  'signed by one that is no authority':
    'x509: certificate signed by unknown authority (possibly because of "x509: invalid signature: parent certificate cannot sign this kind of certificate" while trying to verify candidate authority certificate "between")',
  'signed by one that does not say what it is':
    'x509: certificate signed by unknown authority (possibly because of "x509: invalid signature: parent certificate cannot sign this kind of certificate" while trying to verify candidate authority certificate "between")',
  'signed by a key for other things':
    'x509: certificate signed by unknown authority (possibly because of "x509: invalid signature: parent certificate cannot sign this kind of certificate" while trying to verify candidate authority certificate "between")',
  'below a root whose key is for other things':
    'x509: certificate signed by unknown authority (possibly because of "x509: invalid signature: parent certificate cannot sign this kind of certificate" while trying to verify candidate authority certificate "ca")',
  'below an authority with an unknown extension': 'x509: unhandled critical extension',
  'a longer way than the root allows': 'x509: too many intermediates for path length constraint',
  'as long a way as is allowed': undefined,
  'below one that wants policies':
    'x509: no valid chains built: 1 candidate chains with invalid policies',
  'a permitted name': undefined,
  'a name that is not permitted':
    'x509: a root or intermediate certificate is not authorized to sign for this name: DNS name "b-example.com" is not permitted by any constraint',
  'an excluded name':
    'x509: a root or intermediate certificate is not authorized to sign for this name: DNS name "a.inner.example.com" is excluded by constraint "inner.example.com"',
  'a pattern that reaches an excluded name':
    'x509: a root or intermediate certificate is not authorized to sign for this name: DNS name "*.example.com" is excluded by constraint "inner.example.com"',
  'a permitted address': undefined,
  'an address that is not permitted':
    'x509: a root or intermediate certificate is not authorized to sign for this name: IP address "11.1.2.3" is not permitted by any constraint',
  'an excluded address of IPv6':
    'x509: a root or intermediate certificate is not authorized to sign for this name: IP address "fd00::1" is excluded by constraint "fd00::/8"',
  'a permitted URI': undefined,
  'a URI that is not permitted':
    'x509: a root or intermediate certificate is not authorized to sign for this name: URI "spiffe://example.com/member" is not permitted by any constraint',
  'an excluded mailbox':
    'x509: a root or intermediate certificate is not authorized to sign for this name: email address "root@example.com" is excluded by constraint "example.com"',
  'a constraint of a kind that nobody checks': 'x509: unhandled critical extension',
  'signed with RSA': undefined,
  'signed with RSA with SHA-1':
    'x509: certificate signed by unknown authority (possibly because of "x509: cannot verify signature: insecure algorithm SHA1-RSA" while trying to verify candidate authority certificate "ca")',
  'signed with PSS': undefined,
  'signed with P384': undefined,
  'server, for its name': undefined,
  'server, for its address': undefined,
  'server, a key without digitalSignature': undefined,
  'server, for clients only': 'x509: certificate specifies an incompatible key usage',
  'server, of another authority': 'x509: certificate signed by unknown authority',
  'server, of another authority and name':
    'x509: certificate is valid for a.example, not localhost',
  'server, expired and of another name':
    'x509: certificate has expired or is not yet valid: current time NOW is after LIMIT',
  'server, named by its subject alone':
    'x509: certificate relies on legacy Common Name field, use SANs instead',
  'server, without its address':
    "x509: cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs",
};
