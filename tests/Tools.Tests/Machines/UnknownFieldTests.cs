using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Machines;
using Hexad.Transfer;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>During an upgrade, an older service changes records to which a newer one has added fields.</summary>
public sealed class UnknownFieldTests
{
    private const string Field = "color=blue", Line = "shade " + Field;

    private static readonly MachineSettings Settings = new() { Cluster = "c", Address = "10.1.0.1", NodeMemoryBytes = 1 << 30 };

    private static readonly Dictionary<string, (string Stored, Func<string, string?> Change)> Records = new()
    {
        ["goal"] = ($"machine a active 10.1.0.1:6380\n{Line}", static text => (ClusterGoal.Parse(text)! with { Replicas = 2 }).Encode()),
        ["roster"] = ($"machine a registered 10.1.0.1 k\n{Line}", static text => (Roster.Parse(text) with { Machines = [] }).Encode()),
        ["manager's status"] = ($"Idle\n\n1\n\nDone\n\n{Line}", VoidStep),
        ["lost slots"] = ($"0-9 1 - {Field}", static text => KeyLoss.Without(text, Layout.SetOf([0]), static _ => true)),
        ["backup"] = ($"number 1\nmachine a\ntarget /b\nmax-age 7d\n{Line}",
            static text => BackupAssignment.After(BackupAssignment.Parse(text), "b", "/c").Encode()),
        ["cut-over"] = ($"closing - 0 source:1 member:2 {Field}",
            static text => $"{CutOverRecord.Parse(text)! with { Phase = CutOverPhase.Reopening }}"),
        ["ledger"] = ($"{Line}\n", static text => Ledger.Parse(text).Claimed().Encode()),
        ["merged ledger"] = ($"{Line}\n", static text => Ledger.Empty.Merge(Ledger.Parse(text)).Encode()),
        ["pin"] = ($"pin {new string('a', 128)} c id 10.1.0.1:16379 1 pinned 0 a b {Field}\n",
            static text => Ledger.Parse(text).Revoke(static _ => true).Encode()),
        ["changed secret"] = ($"secret password  1.1.1 old   {Field}\n",
            static text => Ledger.Parse(text).Claimed().With(new SecretEntry("password", "", "old", Next: "new")).Encode()),
        ["adopted secret"] = ($"secret password  1.1.1 old   {Field}\n",
            static text => Ledger.Parse(text).WithValues(static it => new SecretEntry(it.Name, "", "new")).Encode()),
        ["region"] = ($"id east reader follow {Field}", static text => (RegionProfile.Parse(text, "") with { Name = "west" }).Encode()),
        ["users of the source"] = ($"id 1 {Field}", static text => (UserBaseline.Parse(text)! with { Generation = 2 }).Encode()),
        ["ports"] = (Line, static text => new ClientPorts(Settings, text).With(ClientPorts.Plain, isOn: true).Text),
        ["accepted settings"] = ($"{Settings.Format()}{Line}\n", static text => ConfigStart.Rewrite(text, Settings with { Zone = "b" })),
        ["rebuild"] = ($$"""
            {"Point":{"Place":"/b","Position":null},"MachineCount":3,"HasNewPassword":false,"Ports":"","Remarks":[],"Shade":"{{Field}}"}
            """, BeginCopy),
    };

    public static TheoryData<string> Names => [.. Records.Keys];

    [Theory, MemberData(nameof(Names))]
    public void A_change_keeps_the_fields_of_a_later_release(string name)
    {
        (string stored, Func<string, string?> change) = Records[name];
        string changed = change(stored)!;
        Assert.NotEqual(stored, changed);
        Assert.Contains(Field, changed);
        // A second change must not repeat the field.
        Assert.Single(change(changed)!.Split(Field).Skip(1));
    }

    [Fact]
    public void Unknown_lines_of_a_ledger_do_not_pass_between_machines()
    {
        Ledger own = Ledger.Parse($"{Line}\n");
        Assert.DoesNotContain(Field, own.EncodeFor("c"));
        Assert.Equal(own.Encode(), own.Merge(Ledger.ParseReceived("shade color=red\n")).For("c").Encode());
    }

    [Fact]
    public void A_new_secret_does_not_inherit_the_unknown_words_of_the_old_one() => Assert.DoesNotContain(Field,
        Ledger.Parse($"secret password  1.1.1 old   {Field}\n").Claimed().With(new SecretEntry("password", "", "new")).Encode());

    private static string? VoidStep(string status)
    {
        Dictionary<string, string?> values = [];
        GoalAmendment.VoidStep(values, new() { [ManagerStatus.Entry] = status }, unixMs: 2);
        return values[ManagerStatus.Entry];
    }

    private static string BeginCopy(string text)
    {
        RebuildPlan plan = JsonSerializer.Deserialize(text, RebuildJson.Default.RebuildPlan)!;
        return JsonSerializer.Serialize(plan with { Stage = RebuildStage.Copying }, RebuildJson.Default.RebuildPlan);
    }
}
