using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>ECDSA with a nonce from the simulator, for certificates whose signatures the service verifies.</summary>
internal sealed class RepeatableSigner(ECDsa key, IKeySource nonces) : X509SignatureGenerator
{
    public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
        CreateForECDsa(key).GetSignatureAlgorithmIdentifier(hashAlgorithm);

    // A key pair is a nonce k with its point kG. Then r is the x of that point, and s = (hash + r d) / k.
    public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm)
    {
        using ECDsa pair = nonces.CreateKey();
        ECParameters nonce = pair.ExportParameters(true), own = key.ExportExplicitParameters(true);
        BigInteger order = NumberOf(own.Curve.Order!), hash = NumberOf(CryptographicOperations.HashData(hashAlgorithm, data));
        BigInteger r = NumberOf(nonce.Q.X!) % order;
        BigInteger s = (hash + (r * NumberOf(own.D!))) * BigInteger.ModPow(NumberOf(nonce.D!), order - 2, order) % order;
        var signature = new AsnWriter(AsnEncodingRules.DER);
        using (signature.PushSequence())
        {
            signature.WriteInteger(r);
            signature.WriteInteger(s);
        }

        return signature.Encode();
    }

    protected override PublicKey BuildPublicKey() => new(key);

    private static BigInteger NumberOf(byte[] bytes) => new(bytes, isUnsigned: true, isBigEndian: true);
}
