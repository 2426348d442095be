/** The fields that X509Certificate has since Node.js 26.14, and that `@types/node` lacks. */
declare module 'node:crypto' {
  interface X509Name {
    readonly raw: Buffer;
    readonly rdns: readonly (readonly { readonly oid: string; readonly value: unknown }[])[];
  }

  interface X509Certificate {
    /** 1, 2 or 3. */
    readonly version: number;
    readonly subjectName: X509Name;
    readonly issuerName: X509Name;
    readonly extensions: readonly {
      readonly oid: string;
      readonly critical: boolean;
      readonly value: Buffer;
    }[];
    readonly signature: {
      readonly algorithm: { readonly oid: string; readonly parameters?: Buffer };
    };
  }
}

export {};
