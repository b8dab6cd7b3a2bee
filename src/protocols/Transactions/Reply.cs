using System;

namespace Hexad.TransactionRules;

public enum Verdict
{
    /// <summary>Granted, stored, decided or done.</summary>
    Yes,

    /// <summary>There is no decision, and there never will be.</summary>
    No,

    /// <summary>A slot is locked or waited for. Nothing has been done.</summary>
    Busy,

    /// <summary>Nothing has been done, for a reason that passes: a failover, a move, a pause, a timeout.</summary>
    Later,

    /// <summary>A watched key has changed.</summary>
    Changed,

    /// <summary>Nothing has been done, and the client gets the reason.</summary>
    Refused,

    /// <summary>The request may have been carried out.</summary>
    Unknown,
}

/// <summary>The reply to a request, with the results of its parts, or with the reason why there are none.</summary>
public sealed record Reply(Verdict Verdict, byte[][] Results, string Reason = "")
{
    /// <summary>The results in one reply have at most this many bytes.</summary>
    public const int MaxResultBytes = 512 << 20;

    public static Reply Yes { get; } = new(Verdict.Yes, []);

    public static Reply Later(string reason) => new(Verdict.Later, [], reason);

    public static Reply Refused(string error) => new(Verdict.Refused, [], error);

    public static Reply Unknown(string reason) => new(Verdict.Unknown, [], reason);

    public static Reply Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new Unpacker(bytes);
        var reply = new Reply((Verdict)fields.Below((int)Verdict.Unknown + 1), new byte[fields.Count()][], fields.Text());
        for (int i = 0; i < reply.Results.Length; i++) reply.Results[i] = fields.Bytes().ToArray();
        return fields.IsComplete ? reply : Unknown("a node has sent a malformed reply");
    }

    public byte[] Encode()
    {
        Packer fields = new Packer().Number((int)Verdict).Number(Results.Length).Text(Reason);
        foreach (byte[] result in Results) fields.Bytes(result);
        return fields.ToArray();
    }

    /// <summary>The same failure for a transaction that has certainly not run.</summary>
    internal Reply BeforeDecision() => Verdict is Verdict.Busy or Verdict.Changed or Verdict.Refused ? this : Later(Reason);
}
