using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>How the users of a standby that was set up by hand follow their source, and what that knows about them.</summary>
public sealed class StandbyUsersTests
{
    private const string Question = "CLUSTER READERS USERS", Nothing = "*0\r\n", Refused = "-WRONGPASS";

    private TwoRegions _both = new TwoRegions(sourceShards: 2, shards: 1, change: Scenes.Configure).Follow();

    // Users that differ at the first contact stay as they are.
    public StandbyUsersTests() => _both.Net.Run(2000);

    [Theory]
    [InlineData("DELUSER report")]
    [InlineData("SETUSER report off")]
    [InlineData("SETUSER report <one")]
    [InlineData("SETUSER report -get")]
    public void A_revocation_is_listed_until_the_standby_has_it_too(string change)
    {
        // This login may not fence the source, and so gets no users.
        Change(_both.Source, "SETUSER link on nopass %R~* +xchanges");
        SetOnStandby("standby-user link");
        foreach (NetHost host in _both.Source.Hosts) _both.Source.Ask(host, "CLIENT KILL TYPE normal");
        MakeCommonUser();
        Change(_both.Source, change);
        Assert.EndsWith("revoked\r\n$6\r\nreport\r\n", Surplus());
        Change(_both.Standby, change);
        Assert.Equal(Nothing, Surplus());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_of_users_reach_each_node_of_the_standby_and_outlast_its_restart(bool areShared)
    {
        if (areShared) Assert.Equal(Ok, _both.Standby.Ask(_both.Standby[0], "CLUSTER SETTINGS ON"));
        Change(_both.Standby, "SETUSER local on >one +ping");
        Change(_both.Source, "SETUSER report on >one ~* +get +ping");
        AssertReplies(("AUTH report one", Ok), ("ACL DRYRUN report get a", Ok));
        Change(_both.Source, "SETUSER report <one >two -get");
        AssertReplies(("AUTH report one", Refused), ("AUTH report two", Ok), ("ACL DRYRUN report get a", "$"), ("AUTH local one", Ok));

        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH report one", Refused), ("AUTH report two", Ok));
        Change(_both.Source, "DELUSER report");
        AssertReplies(("AUTH report two", Refused));
        Assert.DoesNotContain("report", Surplus());
    }

    // That is what an outdated configuration file does at a start.
    [Fact]
    public void A_password_that_the_source_has_revoked_does_not_return()
    {
        foreach (string change in (string[])[">one", "<one >two", "<two >three"]) Change(_both.Source, $"SETUSER report on {change}");
        Change(_both.Standby, "SETUSER report on resetpass >two");
        AssertReplies(("AUTH report two", Refused), ("AUTH report three", Ok));
    }

    [Theory]
    [InlineData("off", "AUTH report one", Refused)]
    [InlineData("-get", "ACL DRYRUN report get a", "$")]
    public void Nor_do_other_rights(string change, string call, string reply)
    {
        foreach (string each in (string[])["on >one ~* +get", change]) Change(_both.Source, $"SETUSER report {each}");
        Change(_both.Standby, "SETUSER report on +get");
        AssertReplies((call, reply));
    }

    [Fact]
    public void A_switch_and_back_keep_what_a_node_needs_after_a_start_with_outdated_files()
    {
        foreach (string change in (string[])["report on >one", "report <one >two", "added on >one"])
            Change(_both.Source, $"SETUSER {change}");
        for (int round = 0; round < 2; round++)
        {
            _both.Switch();
            _both.Net.Run(4000);
        }

        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Change = static o => o.Users.Add(["report", "on", ">one"]);
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH report one", Refused), ("AUTH report two", Ok), ("AUTH added one", Ok));
    }

    [Fact]
    public void A_former_source_drops_what_its_successor_has_revoked_meanwhile()
    {
        foreach (string user in (string[])["gone", "rotated"]) Change(_both.Source, $"SETUSER {user} on >one");
        long last = Region.NumberOf(_both.Source.Run("CLUSTER STANDBY SEAL"));
        long stamp = Region.NumberOf(_both.Standby.Run($"CLUSTER STANDBY PROMOTE ATLEAST {last}"));
        _both.Net.Run(4000);
        foreach (string change in (string[])["DELUSER gone", "SETUSER rotated <one >two"]) Change(_both.Standby, change);
        Assert.Equal(Ok, _both.Source.Run($"CLUSTER STANDBY FOLLOW {_both.Standby.Address} AFTER {stamp}"));
        _both.Net.Run(6000);
        foreach ((string call, string start) in new[] { ("gone one", Refused), ("rotated one", Refused), ("rotated two", Ok) })
            Assert.All(_both.Source.Hosts, it => Assert.StartsWith(start, _both.Source.Ask(it, $"AUTH {call}"), StringComparison.Ordinal));
    }

    [Fact]
    public void After_a_promotion_a_restart_brings_back_no_revoked_password_unless_it_was_given_anew()
    {
        foreach (string change in (string[])[">one >two", "<one <two >three"]) Change(_both.Source, $"SETUSER report on {change}");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        Change(_both.Standby, "SETUSER report >two");
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Change = static o => o.Users.Add(["report", "on", ">one", ">two"]);
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH report one", Refused), ("AUTH report two", Ok), ("AUTH report three", Ok));
    }

    [Fact]
    public void After_a_promotion_a_node_that_was_down_follows_the_changes_that_it_has_missed()
    {
        _both = new TwoRegions(sourceShards: 1, shards: 1, replicas: 2, change: Scenes.Configure).Follow();
        _both.Net.Run(2000);
        foreach (string user in (string[])["gone", "rotated"]) Change(_both.Source, $"SETUSER {user} on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        _both.Standby[2].Kill();
        foreach (string change in (string[])["DELUSER gone", "SETUSER rotated <one >two"])
            Assert.All([_both.Standby[0], _both.Standby[1]], host => Assert.DoesNotMatch("^-", _both.Standby.Ask(host, $"ACL {change}")));
        _both.Net.Run(4000);
        _both.Standby[2].Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH gone one", Refused), ("AUTH rotated one", Refused), ("AUTH rotated two", Ok));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(">old")]
    public void After_a_promotion_the_outdated_files_of_the_first_primary_change_no_other_node(string? savedLogin)
    {
        _both = new TwoRegions(sourceShards: 1, shards: 2, change: Scenes.Configure);
        foreach (Region region in (Region[])[_both.Source, _both.Standby]) Change(region, "SETUSER app on >new");
        _both.Follow().Net.Run(2000);
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        _both.Standby[0].Kill();
        if (savedLogin is not null) _both.Standby[0].Change = o => o.Users.Add(["app", "on", savedLogin]);
        _both.Standby[0].Boot();
        _both.Net.Run(10_000);
        Assert.StartsWith(Refused, _both.Standby.Ask(_both.Standby[1], "AUTH app old"), StringComparison.Ordinal);
        Assert.Equal(Ok, _both.Standby.Ask(_both.Standby[1], "AUTH app new"));
    }

    [Fact]
    public void After_a_promotion_the_revocation_of_a_password_from_the_files_spreads_too()
    {
        _both = new TwoRegions(sourceShards: 1, shards: 2, change: Scenes.Configure).Follow();
        _both.Net.Run(2000);
        Change(_both.Source, "SETUSER app on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Change = static o => o.Users.Add(["app", "on", ">one", ">two"]);
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        Assert.Equal(Ok, _both.Standby.Ask(_both.Standby[0], "ACL SETUSER app <two"));
        _both.Net.Run(4000);
        AssertReplies(("AUTH app one", Ok), ("AUTH app two", Refused));
    }

    [Theory]
    [InlineData(1500)]
    [InlineData(15_000)]
    public void After_a_promotion_revocations_that_wait_for_the_replicas_are_all_stored(int waitMs)
    {
        _both = new TwoRegions(sourceShards: 1, shards: 1, replicas: 2, change: Scenes.Configure).Follow();
        _both.Net.Run(2000);
        string[] names = ["first", "second"];
        foreach (string name in names) Change(_both.Source, $"SETUSER {name} on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        NetHost[] replicas = [_both.Standby[1], _both.Standby[2]];
        foreach (NetHost host in replicas) host.Kill();
        foreach (string name in names)
        {
            Assert.Equal(":1\r\n", _both.Standby.Ask(_both.Standby[0], $"ACL DELUSER {name}"));
            _both.Net.Run(waitMs);
        }

        foreach (NetHost host in replicas) host.Boot();
        _both.Net.Run(30_000);
        AssertReplies(("AUTH first one", Refused), ("AUTH second one", Refused));
    }

    [Fact]
    public void A_standby_counts_as_a_cluster_that_has_had_users() =>
        Assert.Contains("yes", _both.Standby.Ask(_both.Standby[0], "CLUSTER FACTS GET had-users"), StringComparison.Ordinal);

    [Fact]
    public void After_a_promotion_what_a_node_has_stored_does_not_undo_its_later_changes()
    {
        Change(_both.Source, "SETUSER report on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        for (int waitMs = 100; waitMs <= 2000; waitMs += 100)
        {
            Assert.Equal(Ok, _both.Standby.Ask(_both.Standby[0], "ACL SETUSER report off"));
            _both.Net.Run(waitMs);
            Change(_both.Standby, "SETUSER report on");
            AssertReplies(("AUTH report one", Ok));
        }
    }

    [Fact]
    public void After_a_promotion_a_restart_keeps_the_users_of_the_source_except_those_deleted_since()
    {
        foreach (string user in (string[])["kept", "gone", "back"]) Change(_both.Source, $"SETUSER {user} on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        foreach (string change in (string[])["DELUSER gone back", "SETUSER back on >one"]) Change(_both.Standby, change);
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH kept one", Ok), ("AUTH gone one", Refused), ("AUTH back one", Ok));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void What_is_removed_from_the_files_of_a_node_stays_away_after_each_start(bool isPromoted, bool isSaved)
    {
        const string First = "user app on >one +ping\nuser reader on >one ~* +get\n";
        Change(_both.Source, "SETUSER app on >one +ping");
        Change(_both.Source, "SETUSER reader on >one ~* +get");
        RestartWith(First);
        foreach (string change in (string[])["gone on >one", "app >two", "reader +set"]) Change(_both.Source, $"SETUSER {change}");
        if (isSaved) Change(_both.Standby, "SAVE");
        else RestartWith("user app on >one >two +ping\nuser reader on >one ~* +get +set\nuser gone on >one\n");
        Change(_both.Source, "SETUSER unsaved on >one");
        if (isPromoted) Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        for (int start = 0; start < 2; start++)
        {
            RestartWith(First);
            AssertReplies(("AUTH gone one", Refused), ("AUTH app two", Refused), ("AUTH app one", Ok), ("AUTH unsaved one", Ok));
            AssertReplies(("ACL DRYRUN reader set a 1", isPromoted ? "$" : Ok));
        }
    }

    [Theory]
    [InlineData("SAVE", ">two +set")]
    [InlineData("LOAD", "nopass allchannels +set")]
    public void Once_a_promoted_node_has_saved_or_loaded_its_files_a_start_grants_only_what_they_have(string verb, string grants)
    {
        const string Saved = "user reader on >one ~* +get\n";
        Change(_both.Source, "SETUSER reader on >one ~* +get");
        RestartWith(Saved);
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        Change(_both.Standby, verb);
        Change(_both.Standby, $"SETUSER reader {grants}");
        RestartWith(Saved);
        AssertReplies(("AUTH reader one", Ok), ("AUTH reader two", Refused), ("ACL DRYRUN reader set a 1", "$"));
    }

    [Fact]
    public void But_it_keeps_later_revocations_with_what_has_replaced_them()
    {
        const string Saved = "user app on >one ~* +@all\n";
        Change(_both.Source, "SETUSER app on >one ~* +@all");
        RestartWith(Saved);
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        Change(_both.Standby, "SAVE");
        Change(_both.Standby, "SETUSER app resetpass >two -@all +get");
        RestartWith(Saved);
        AssertReplies(("AUTH app one", Refused), ("AUTH app two", Ok), ("ACL DRYRUN app set a 1", "$"));
    }

    [Fact]
    public void After_a_promotion_a_node_that_has_missed_a_revocation_does_not_spread_that_user()
    {
        _both = new TwoRegions(sourceShards: 1, shards: 1, replicas: 1, change: Scenes.Configure).Follow();
        _both.Net.Run(2000);
        Change(_both.Source, "SETUSER gone on >one");
        Assert.DoesNotMatch("^-", _both.Standby.Run("CLUSTER STANDBY PROMOTE"));
        _both.Net.Run(4000);
        Assert.Equal(":1\r\n", _both.Standby.Ask(_both.Standby[0], "ACL DELUSER gone"));
        _both.Net.Run(4000);
        Assert.Equal(Ok, _both.Standby.Ask(_both.Standby[1], "CLUSTER FAILOVER"));
        _both.Net.Run(10_000);
        Assert.Same(_both.Standby[1], Assert.Single(_both.Standby.Primaries));
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
        AssertReplies(("AUTH gone one", Refused));
    }

    [Fact]
    public void The_nodes_of_a_standby_keep_their_own_login_until_they_have_another()
    {
        foreach (Region region in (Region[])[_both.Source, _both.Standby]) Change(region, "SETUSER node on >one ~* &* +@all");
        SetOnStandby("masteruser node masterauth one");
        Change(_both.Source, "SETUSER node <one >two -psync");
        AssertReplies(("AUTH node one", Ok), ("AUTH node two", Ok), ("ACL DRYRUN node psync ? -1", Ok));
        Change(_both.Source, "SETUSER node >three");
        Change(_both.Standby, "SETUSER node <three");
        AssertReplies(("AUTH node three", Refused));
        SetOnStandby("masterauth two");
        AssertReplies(("AUTH node one", Refused), ("AUTH node two", Ok));
    }

    [Fact]
    public void It_is_listed_while_the_standby_is_down_and_ends_with_its_registration()
    {
        MakeCommonUser();
        foreach (NetHost host in _both.Standby.Hosts) host.Kill();
        Change(_both.Source, "DELUSER report");
        Assert.Contains("revoked", Surplus());
        Assert.Equal(Ok, _both.Source.Ask(_both.Source[0], $"CLUSTER READERS REMOVE {Surplus().Split("\r\n")[3]}"));
        _both.Net.Run(2000);
        Assert.Empty(_both.Source[0].Node.Facts!.Document.Under("grants:"));
    }

    [Fact]
    public void A_user_that_was_made_on_one_side_is_no_revocation()
    {
        Change(_both.Source, "SETUSER writer on >one +set");
        Assert.Equal(Nothing, Surplus());
        Change(_both.Standby, "SETUSER reader on >one +get");
        Assert.EndsWith("own\r\n$6\r\nreader\r\n", Surplus());
    }

    private void MakeCommonUser()
    {
        Change(_both.Source, "SETUSER report on >one >two ~* +get +ping");
        Change(_both.Standby, "SETUSER report on >two >one ~* +ping +get");
        Assert.Equal(Nothing, Surplus());
    }

    private void AssertReplies(params (string Call, string Start)[] expected)
    {
        foreach (NetHost host in _both.Standby.Hosts)
            Assert.All(expected, it => Assert.StartsWith(it.Start, _both.Standby.Ask(host, it.Call), StringComparison.Ordinal));
    }

    private void RestartWith(string aclFile)
    {
        foreach (NetHost host in _both.Standby.Hosts)
        {
            host.Disk[host.Node.State.InFolder("users.acl")] = System.Text.Encoding.ASCII.GetBytes(aclFile);
            host.Change = static o => o.AclFile = "users.acl";
            host.Kill();
        }

        foreach (NetHost host in _both.Standby.Hosts) host.Boot();
        _both.Net.Run(10_000);
    }

    private void SetOnStandby(string options)
    {
        foreach (NetHost host in _both.Standby.Hosts) Assert.Equal(Ok, _both.Standby.Ask(host, $"CONFIG SET {options}"));
        _both.Net.Run(4000);
    }

    private void Change(Region region, string change)
    {
        foreach (NetHost host in region.Hosts) Assert.DoesNotMatch("^-", region.Ask(host, $"ACL {change}"));
        _both.Net.Run(4000);
    }

    private string Surplus() => _both.Source.Ask(_both.Source[1], Question);
}
