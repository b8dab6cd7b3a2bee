using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>The reply of another machine's service. The first text names the request; all other requests get a true reply.</summary>
internal sealed class ServiceReplyTarget : ServiceTarget
{
    public override string Name => "service-reply";

    protected override void Read(SampleMachine sample, string[] texts)
    {
        sample.PeerReply = request => SampleMachine.ArrayOf(request[0] == texts[0] ? texts[1..] : TrueReply(sample, request));
        Accepts(() => Ask(sample, texts[0]));
    }

    protected override IEnumerable<string[]> Examples(SampleMachine sample)
    {
        string key = sample.Key;
        string[][] requests =
        [
            ["HELLO"], ["JOIN", $"{sample.Token}"], ["STATE", key], ["MACHINES", key], ["REPORT", key], ["CLUSTER", key],
            ["ANNOUNCE", key, "127.0.0.4"], ["REGION", key, "west", $"{SampleMachine.Peer}"],
        ];
        string[][] replies = [.. requests.Select(request => (string[])[request[0], .. TrueReply(sample, request)])];
        Must(replies.All(static reply => reply.Length > 1), "each example has a reply");
        string[] invitation = replies[1];
        Finding found = Finding.Note(FindingCode.NoBackup, "", "There is no backup.", "",
            "To begin one: " + CommandText.Plain.ForMachine("backup", Placeholder.Bucket).If(Precondition.Chosen));
        string[] report = ["REPORT", .. new MachineReport(1 << 30, new DiskSpace(1, 2), [], [found]).Encode()];
        return [.. replies, [RemovalNotice.Request, "disputed"],
            report, invitation[..3], [.. invitation, .. invitation[^2..]], ["STATE", "9", "A number."]];
    }

    private static string[] TrueReply(SampleMachine sample, string[] request) =>
        [.. sample.Answer(request).Elements.Select(static element => element.Text)];

    private static void Ask(SampleMachine sample, string request)
    {
        MachineDirectory machine = sample.Machine;
        using var regions = new Regions(machine);
        switch (request)
        {
            case "HELLO" or "JOIN":
                Must(Invitation.Fetch(sample.Token).Secrets.ContainsKey(MachineSecrets.ServiceKey), "an invitation has the service key");
                break;
            case "STATE":
                Must(Enum.IsDefined(SetupState.Of(machine).Phase), "a phase has a name");
                break;
            case "MACHINES":
                foreach (Endpoint service in Peers.Of(machine)) Peers.Call(machine, service, "PING");
                break;
            case "REPORT":
                ServiceHealth.Of(machine, SampleMachine.Peer.Host);
                break;
            case "CLUSTER":
                Retirement.IsInSameCluster(machine, SampleMachine.Peer.Host);
                break;
            case RemovalNotice.Request:
                new MachineIdentity(machine).Remember(Roster.Parse(SampleMachine.RosterText));
                sample.Run(new NoticeDuty(machine).Duty);
                break;
            case "ANNOUNCE":
                Machines.SetupMarks.MarkJoining(machine, [SampleMachine.Peer]);
                using (var membership = new MachineSetup(machine)) membership.Advance(ClusterLog.Quiet());
                break;
            case "REGION":
                regions.AllServices();
                regions.BecomeStandby([SampleMachine.Peer], ClusterLog.Quiet(), static () => { });
                break;
        }
    }
}
