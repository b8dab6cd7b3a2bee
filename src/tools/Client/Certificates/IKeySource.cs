using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hexad.Client;

/// <summary>The keys and signatures of certificates. Both are random, so the simulator has its own.</summary>
public interface IKeySource
{
    /// <summary>A new key on the curve P-256.</summary>
    ECDsa CreateKey();

    X509SignatureGenerator SignerOf(ECDsa key);
}
