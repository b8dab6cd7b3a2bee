using System.Collections.Generic;
using Hexad.Client;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>The token of <c>hexad join</c>. It reads as it is written, and is valid only with its own cluster and expiration.</summary>
internal sealed class TokenTarget : ServiceTarget
{
    public override string Name => "token";

    protected override void Read(SampleMachine sample, string[] texts) => Accepts(() =>
    {
        JoinToken token = JoinToken.Parse(texts[0]), issued = sample.Token;
        Must(Accepts(() => JoinToken.Parse($"{token}")) && $"{JoinToken.Parse($"{token}")}" == $"{token}", "a token is read back");
        token.Verify(sample.Machine, Ambient.UnixMs);
        Must((token.Cluster, token.ExpirationUnixSeconds, token.Signature)
            == (issued.Cluster, issued.ExpirationUnixSeconds, issued.Signature), "a changed token is refused");
    });

    protected override IEnumerable<string[]> Examples(SampleMachine sample) => [[$"{sample.Token}"], [$"'{sample.Token},::1,127.0.0.3'\n"]];
}
