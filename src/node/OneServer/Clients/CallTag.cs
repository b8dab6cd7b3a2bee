using System;
using Hexad.Calls;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>Takes the outcome of a forwarded call. The reply of one that has failed is its error.</summary>
internal delegate void CallEnded(byte[] reply, CallFault fault);

/// <summary>What a <see cref="Pipeline"/> does with the outcome of a forwarded call.</summary>
/// <param name="Ended">Takes the outcome in place of the client.</param>
/// <param name="Writes">Whether WAIT covers the call, and its timeout ends the pipeline.</param>
/// <param name="WantsReply">False after CLIENT REPLY OFF or SKIP.</param>
internal sealed record CallTag(CallEnded? Ended, bool Writes = false, bool WantsReply = true)
{
    private static readonly CallTag Read = new(Ended: null), Write = new(null, Writes: true);
    private static readonly CallTag Silent = new(null, Writes: true, WantsReply: false);

    /// <summary>Takes the redirect of a transaction, or of a script that has started again before.</summary>
    public Action<ScriptRedirect>? Redirected { get; init; }

    /// <summary>The tag of a client's own request. One without a reply counts as a write.</summary>
    public static CallTag Of(bool wantsReply, bool writes) => !wantsReply ? Silent : writes ? Write : Read;
}
