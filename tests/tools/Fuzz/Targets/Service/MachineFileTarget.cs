using System.Collections.Generic;
using System.Linq;
using System.Net;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>The name and the content of a file in a machine's directory. Everything that reads the directory then runs.</summary>
internal sealed class MachineFileTarget : ServiceTarget
{
    private static readonly string[] RecordedNames =
    [
        "machine.conf", "members", "machine.pem", "ca.crt", "common.conf", "node-1/node.conf", "node-1/nodes.conf", "secrets/authority",
        "secrets/password", "secrets/bus-secret", "secrets/service-key", "secrets/bucket-login", "secrets/backup.key",
    ];

    public override string Name => "machine-file";

    protected override void Read(SampleMachine sample, string[] texts)
    {
        if (texts is not [var name, var content, ..] || name.Contains('\0')) return;
        MachineDirectory machine = sample.Machine;
        Files.WriteAllBytes(machine.PathOf(name), LosslessUtf8.GetBytes(content));
        MachineAccess.Find(_ => machine.Root, static _ => { })?.Resolve("hexad", "127.0.0.2", port: null);
        if (!Accepts(() => _ = machine.Settings)) return;
        Check(machine.Settings);

        // These take most of the time.
        if (name is "machine.conf" or "machine.pem" or "ca.crt" or "secrets/authority")
        {
            machine.Certificates.NodeFiles.WhyUnfit(machine.Settings.HostNames, Ambient.Time.GetUtcNow());
            Accepts(() => machine.Certificates.Renew(Ambient.Time.GetUtcNow()));
        }

        Accepts(() => new NodeConfigs(machine).Write());
        Accepts(() => sample.Answer("JOIN", $"{sample.Token}"));
        Accepts(() => BackupTarget.FirstOf(machine));
        Accepts(() => KeyRing.Read(BackupTarget.StoredOptions(machine)!.KeyFile!));
        Accepts(() => NodeSession.ToCluster(machine).Dispose());
        using var membership = new MachineSetup(machine);
        Accepts(() => membership.Advance(ClusterLog.Quiet()));

        foreach (Duty duty in (Duty[])[new NoticeDuty(machine).Duty, new PeerSearch(machine).Duty, Registration.DutyOf(machine)])
            Accepts(() => sample.Run(duty));

        // Only a machine whose nodes have no goal reads its list of members.
        sample.Facts.Remove(ClusterGoal.Entry);
        bool hadRetired = Retirement.HasRetired(machine);
        Accepts(() => sample.Run(new RetirementDuty(machine).Duty));
        Must(Retirement.HasRetired(machine) == hadRetired, "the machine stays");
    }

    protected override IEnumerable<string[]> Examples(SampleMachine sample) =>
    [
        .. RecordedNames.Select(name => (string[])[name, Files.ReadAllText(sample.Machine.PathOf(name))]),
        ["machine.conf", (sample.Machine.Settings with { Port = 55_535 }).Format()],
        ["machine.conf", (sample.Machine.Settings with { HostNames = ["*.example", "bücher.example", "::1"], Zone = "west" }).Format()],
        ["founding", "127.0.0.1:16379\n127.0.0.2:16379\n[::1]:16379\n"],
        ["identity", "0123456789abcdef\n"],
        ["roster", SampleMachine.RosterText],
        ["peers", "127.0.0.2\n::1\n"],
        ["disputes", "127.0.0.9\n"],
        ["joining", $"{SampleMachine.Peer}\n"],
        ["secrets/first-backup", $"{sample.Machine.Settings.Cluster}\n{new BackupAssignment(1, "127.0.0.1", "/backups").Encode()}"],
    ];

    private static void Check(MachineSettings settings)
    {
        Must(settings.Port + settings.NodeCount + MachineSettings.BusOffset <= IPEndPoint.MaxPort, "all ports exist");
        Must(MachineSettings.Parse(settings.Format(), "the copy").Format() == settings.Format(), "settings are read back");
    }
}
