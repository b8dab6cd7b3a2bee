using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Scripting;

namespace Hexad.OneServer;

/// <summary>
/// Gets the source for an EVALSHA that is to run on copies from the owner of its keys. Another client may have sent it there, so this one
/// never gets the NOSCRIPT after which it would send EVAL.
/// </summary>
internal sealed class MissingSources
{
    private const string Topic = "port.script-source";
    private const int PatienceMs = 1_000;

    private readonly Scripts _scripts;
    private readonly KnownScripts _known;
    private readonly CallsModule _calls;

    public MissingSources(Scripts scripts, KnownScripts known, CallsModule calls)
    {
        (_scripts, _known, _calls) = (scripts, known, calls);
        calls.Handle(Topic, call => call.RespondAtOnce(Find(call.Body)?.Source ?? []));
    }

    /// <summary>Goes on at once if none is missing. Otherwise <paramref name="then"/> learns whether this node has got them all.</summary>
    public void Fetch(ClientCall[] requests, Action<bool> then)
    {
        List<ClientCall> missing = [.. requests.Where(request => IsMissing(request) && request.Whole.Slot >= 0)
            .DistinctBy(static request => Encoding.Latin1.GetString(request.Whole.Arguments[1]))];
        int openCount = missing.Count;
        if (openCount == 0) GoOn();
        foreach (ClientCall request in missing)
        {
            byte[] sha = request.Whole.Arguments[1].ToArray();
            var question = new RpcRequest(Topic, sha) { IsRepeatable = true, AllowsMoving = true, TimeoutMs = PatienceMs };
            _calls.RequestFromSlot(request.Whole.Slot, question, Answered);
        }

        void Answered(RpcResponse response)
        {
            if (response is { Error: null, Body.Length: > 0 }) _known.Keep(response.Body);
            if (--openCount == 0) GoOn();
        }

        void GoOn() => then(!Array.Exists(requests, IsMissing));
    }

    private bool IsMissing(ClientCall request) => request.Row.Has(Traits.NamesScript) && Find(request.Whole.Arguments[1]) is null;

    private Script? Find(ReadOnlySpan<byte> sha) => ScriptId.TryParse(sha, out ScriptId id) ? _scripts.Cache.Find(id) : null;
}
