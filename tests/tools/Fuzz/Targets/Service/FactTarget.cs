using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>An entry of the shared document, read as the goal, the roster, the status, the backup's assignment and a region.</summary>
internal sealed class FactTarget : ServiceTarget
{
    public override string Name => "fact";

    protected override void Read(SampleMachine sample, string[] texts)
    {
        string text = texts[0];
        ReadStatus(text, ClusterGoal.Parse(sample.Facts[ClusterGoal.Entry])!);
        if (Accepts(() => BackupAssignment.Parse(text))) Use(BackupAssignment.Parse(text)!);
        if (ClusterGoal.Parse(text) is { } goal) Use(goal);

        string roster = Roster.Parse(text).Encode();
        Must(Roster.Parse(roster).Encode() == roster, "a roster is read back");
        sample.Facts[Roster.Entry] = text;
        Accepts(() => sample.Run(Registration.DutyOf(sample.Machine)));

        Accepts(() => UserBaseline.Parse(text)!.Settled([]).Encode());
        sample.Facts["region:west"] = sample.Facts[RegionProfile.CopyPrefix + "west"] = text;
        using var regions = new Regions(sample.Machine);
        Accepts(() => regions.AllServices());
        sample.Facts[ClusterGoal.Entry] = text;
        sample.Answer("MACHINES", sample.Key);
    }

    protected override IEnumerable<string[]> Examples(SampleMachine sample) =>
    [
        [sample.Facts[ClusterGoal.Entry]],
        ["replicas 2\npaused 4000000000000\nslots-held 1 2\nlater line\nmachine a%20b Draining a:1 ::1:2\nmachine c Later c:1"],
        [new ManagerStatus(ManagerPhase.Waiting, "joining", "A node is joining.", Ambient.UnixMs) { LostIds = ["a", "b"] }.Encode()],
        [SampleMachine.RosterText],
        ["east 1\nuser report on #00 ~* +get\n+user guest off nopass -@all"],
        ["7\ncode\n1\n\nA number."],
        [new BackupAssignment(1, "127.0.0.1", "s3://backups/shop").Encode()],
        [new BackupAssignment(2, "::1", "/backups/a shop").Encode() + "\nlater line"],
        [$"{SampleMachine.Peer} [::1]:16379"],
    ];

    private static void ReadStatus(string text, ClusterGoal goal)
    {
        ManagerStatus shown = ManagerStatus.Shown(goal, text, Ambient.UnixMs, CommandText.Plain);
        Must(Array.TrueForAll(shown.InfoLines, static line => !line.Value.AsSpan().ContainsAny('\r', '\n')), "a field of INFO is one line");
        if (ManagerStatus.Parse(text) is not { } status) return;
        Must(Enum.IsDefined(status.Phase), "a phase has a name");
        Must(ManagerStatus.Parse(status.Encode())?.Encode() == status.Encode(), "a status is read back");
    }

    private static void Use(BackupAssignment assignment)
    {
        Must(BackupAssignment.Parse(assignment.Encode())?.Encode() == assignment.Encode(), "an assignment is read back");
        Must(BackupAssignment.After(assignment, assignment.Machine + "0", assignment.Target).Number > assignment.Number, "numbers rise");
    }

    private static void Use(ClusterGoal goal)
    {
        Must(ClusterGoal.Parse(goal.Encode())?.Encode() == goal.Encode(), "a goal is read back");
        Must(goal.ShardsFor(goal.Machines) > 0, "a goal has a shard");
        ReadStatus("", goal);
    }
}
