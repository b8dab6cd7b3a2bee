using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>A request to the service: it gets nothing without a secret, and a reply or an error with the service key.</summary>
internal sealed class ServiceRequestTarget : ServiceTarget
{
    private const string Refusal = "-The service has other secrets than its caller.\r\n";

    public override string Name => "service-request";

    protected override void Read(SampleMachine sample, string[] texts)
    {
        sample.PeerReply = static _ => Refusal;
        bool hasToken = texts is ["JOIN", var token]
            && string.Concat(token.Split()).Contains(sample.Token.Signature, StringComparison.Ordinal);
        Must(sample.Answer(texts).IsError || texts[0] is "HELLO" or SealedProtocol.Key or RemovalNotice.Request || hasToken,
            "a request without a secret is refused");
        Must(Retirement.HasRetired(sample.Machine) == texts.SequenceEqual(Notice(sample)), "only a signed notice retires a machine");
        Reply reply = sample.Answer([texts[0], sample.Key, .. texts.Skip(1)]);
        Must(reply.IsError || reply.Kind == ReplyKind.Array, "a reply is an error or an array");
    }

    protected override IEnumerable<string[]> Examples(SampleMachine sample)
    {
        sample.PeerReply = static _ => Refusal;
        string[][] ofMachines =
        [
            ["PING"], ["CLUSTER"], ["STATE"], ["MACHINES"], ["REPORT"], ["STOPPING"],
            ["ANNOUNCE", "127.0.0.4"], ["PROBE", "::1"],
            ["REGION", "west", "127.0.1.1:16379 [::1]:16379"], ["CHECK-FOLDER", "/backups/shop"],
            [EndedOrders.Request, "5f3a9c01 1767225600000 Done"], [HttpVariables.Request],
        ];
        foreach (string[] request in ofMachines)
        {
            Reply reply = sample.Answer([request[0], sample.Key, .. request.Skip(1)]);
            Must(!reply.IsError, $"the example of {request[0]} is valid: {reply.Text}");
        }

        string key = new('a', 128), pin = new Pin(key, "west", "id", SampleMachine.Peer, 0).Encode();
        string[][] ofKeys = [[SealedProtocol.Key, key], [SealedProtocol.Introduce, pin, "proof"], [SealedProtocol.Sealed, key, "AAAA"]];
        return [["HELLO"], ["JOIN", $"{sample.Token}"], Notice(sample), .. ofKeys, .. ofMachines];
    }

    private static string[] Notice(SampleMachine sample)
    {
        string id = new MachineIdentity(sample.Machine).Id;
        var removed = new KnownMachine(id, RosterState.Removed, "127.0.0.1", RemovalNotice.KeyFor(sample.Machine, id), []);
        return RemovalNotice.For(removed, new Roster([removed]));
    }
}
