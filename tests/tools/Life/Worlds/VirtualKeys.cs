using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Keys that follow from the seed. Real signatures differ in each run, even in their length, so a hash stands for them.</summary>
internal sealed class VirtualKeys(VirtualTool tool) : IKeySource
{
    // The first byte keeps the number below the order of the curve.
    public ECDsa CreateKey() => ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = [1, .. tool.RandomBytes(31)] });

    public X509SignatureGenerator SignerOf(ECDsa key) => new HashSigner(X509SignatureGenerator.CreateForECDsa(key));

    private sealed class HashSigner(X509SignatureGenerator real) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            real.GetSignatureAlgorithmIdentifier(hashAlgorithm);

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => SHA256.HashData(data);

        protected override PublicKey BuildPublicKey() => real.PublicKey;
    }
}
