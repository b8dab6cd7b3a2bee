using System;
using System.IO;
using System.Linq;
using System.Runtime.Versioning;

using Hexad.Client;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

[SupportedOSPlatform("linux")]
public sealed class SetupTests : SetupScene
{
    [Fact]
    public void A_machine_that_joins_gets_the_secrets_and_the_settings_in_private_files()
    {
        File.WriteAllText(PathOf("token"), $"{Found("--cache", "--nodes", "2", "--host-name", "db.test")}\n");
        Join(2, "--token-file", PathOf("token"));
        Assert.Equal(Machine(1).ReadSecrets(), Machine(2).ReadSecrets());
        Assert.Equal((Machine(1).Settings with { Address = Address(2) }).Format(), Machine(2).Settings.Format());
        Assert.Null(Machine(2).Certificates.NodeFiles.WhyUnfit(["db.test", Address(2)], DateTimeOffset.UtcNow));
        Assert.All(Directory.GetFiles(Machine(2).Root, "*", SearchOption.AllDirectories),
            static file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
    }

    [Fact]
    public void Both_commands_can_be_repeated_but_not_with_other_options()
    {
        JoinToken token = Found();
        Join(2, $"{token}");
        string[] before = Files();
        Init(1);
        Join(2, $"{token with { ExpirationUnixSeconds = 1 }}");
        Assert.Equal(before, Files());
        AssertRefused("has 'cache no'", () => Init(1, "--cache"));
        AssertRefused("has 'zone'", () => Join(2, $"{token}", "--zone", "east"));
        AssertRefused("belongs to another cluster", () => Join(2, $"{token with { Cluster = "other" }}"));
    }

    [Fact]
    public void A_token_that_is_wrong_expired_or_revoked_changes_nothing()
    {
        JoinToken token = Found();
        AssertRefused("not a whole token", () => Join(2, $"{token}"[..^2]));
        AssertRefused("another certificate authority", () => Join(2, $"{token with { AuthorityHash = "x" }}"));
        Assert.Equal(["HELLO"], Requests);
        AssertRefused("token is wrong", () => Join(2, $"{token with { ExpirationUnixSeconds = long.MaxValue }}"));
        AssertRefused("token expired", () => Join(2, $"{JoinToken.Issue(Machine(1), token.Services, Ambient.UnixMs - 1)}"));
        Machine(1).WriteSecret(MachineSecrets.ServiceKey, "rotated");
        AssertRefused("older than the last rotation", () => Join(2, $"{token}"));
    }

    [Fact]
    public void A_token_is_not_sent_to_a_machine_without_a_certificate_of_its_authority()
    {
        JoinToken token = Found();
        string other = CertificateAuthority.Create(DateTimeOffset.UtcNow).CertificatePem;
        Alter = (_, hello) => [other, .. hello[1..]];
        AssertRefused("SSL_connect failed", () => Join(2, $"{token with { AuthorityHash = JoinToken.HashOf(other) }}"));
        Assert.Equal(["HELLO"], Requests);
    }

    [Fact]
    public void Another_version_a_wrong_clock_and_too_little_memory_are_named()
    {
        string token = $"{Found()}";
        Alter = static (_, hello) => [hello[0], "9.9.9", hello[2]];
        AssertRefused("runs Hexad 9.9.9", () => Join(2, token));
        Alter = static (_, hello) => [hello[0], hello[1], $"{Ambient.UnixMs + 600_000}"];
        AssertRefused("s behind that of", () => Join(2, token));
        Alter = static (_, hello) => [hello[0], hello[1], "0"];
        AssertRefused("s ahead of that of", () => Join(2, token));
        Alter = (name, reply) =>
            name == "JOIN" ? [(Machine(1).Settings with { NodeMemoryBytes = 1L << 48 }).Format(), .. reply[1..]] : reply;
        AssertRefused("too small", () => Join(2, token));
    }

    [Fact]
    public void A_port_that_is_taken_or_closed_in_either_direction_is_named()
    {
        string token = $"{Found()}";
        using (Ambient.Listen(new Endpoint(Address(2), Port))) AssertRefused($"listen on port {Port}", () => Join(2, token));
        Alter = static (name, reply) => name == "PROBE" ? ["42381"] : reply;
        AssertRefused("cannot connect to port 42381 of this machine", () => Join(2, token));
        Listeners[42380].Dispose();
        AssertRefused($"cannot connect to port 42380 of {Address(1)}", () => Join(2, token));
        Listeners[42379].Dispose();
        AssertRefused("port 42379 is open", () => Join(2, token));
    }

    [Fact]
    public void A_dead_machine_does_not_prevent_a_join()
    {
        JoinToken token = Found();
        Endpoint dead = token.Services[0] with { Host = Address(9) };
        Alter = (name, reply) => name == "JOIN" ? [reply[0], $"{reply[1]} {dead}", .. reply[2..]] : reply;
        Join(2, $"{token with { Services = [dead, .. token.Services] }}");
        Assert.True(Machine(2).Exists);
    }

    [Fact]
    public void A_used_directory_is_refused_and_that_of_an_interrupted_command_is_written_anew()
    {
        Init(1);
        File.Delete(Machine(1).SettingsFile);
        AssertRefused("not an empty directory", () => Init(1));
        File.WriteAllText(Machine(1).PathOf(SetupMarks.IncompleteMark), "");
        Init(1, "--cache");
        Assert.Contains("allkeys-lru", File.ReadAllText(Machine(1).PathOf(ReleaseOptions.FileName)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--nodes 0", "from 1 to 32")]
    [InlineData("--node-memory 4", "at least 32mb")]
    [InlineData("--lost-after 10", "a duration")]
    [InlineData("--address 0.0.0.0", "one IP address")]
    [InlineData("--host-name a/b", "a host name")]
    [InlineData("--host-name bücher.test", "a host name")]
    [InlineData("--zone --cache", "needs a value")]
    [InlineData("--cach", "--cache")]
    [InlineData("--cache --backup folder", "no change log")]
    [InlineData("--cert c", "--key")]
    public void An_invalid_option_changes_nothing(string flags, string reason) => AssertRefused(reason, () => Init(1, flags.Split(' ')));

    [Fact]
    public void Each_machine_needs_its_own_certificate_if_the_first_has_one()
    {
        var authority = CertificateAuthority.Create(DateTimeOffset.UtcNow);
        File.WriteAllText(PathOf("ca"), authority.CertificatePem);
        foreach (int machine in (int[])[1, 2])
            File.WriteAllText(PathOf($"{machine}"), authority.Issue([Address(machine)], DateTimeOffset.UtcNow));
        string token = $"{Found("--cacert", PathOf("ca"), "--cert", PathOf("1"), "--key", PathOf("1"))}";
        AssertRefused("each machine needs --cert", () => Join(2, token));
        AssertRefused("lacks the alternative name", () => Join(2, token, "--cert", PathOf("1"), "--key", PathOf("1")));
        Join(2, token, "--cert", PathOf("2"), "--key", PathOf("2"));
        Assert.Equal(File.ReadAllText(PathOf("2")), File.ReadAllText(Machine(2).Certificates.NodeFiles.CertificateFile));
    }

    [Fact]
    public void A_standby_has_the_login_of_its_source_but_not_its_bus()
    {
        string token = $"{Found()}";
        AssertRefused($"cannot connect to port {Port}", () => Init(2, "--standby-of", token));
        using (Ambient.Listen(Machine(1).ClientPort)) Init(2, "--standby-of", token);
        Assert.Equal(["cluster-bus-secret"],
            new NodeConfigs(Machine(1)).SecretOptions().Except(new NodeConfigs(Machine(2)).SecretOptions()).Select(static it => it.Name));
    }

    [Fact]
    public void A_node_has_a_Unix_socket_unless_its_path_would_be_too_long()
    {
        var deep = new MachineDirectory(PathOf(new string('x', 100)));
        Init(1);
        Init(2, "--dir", deep.Root);
        Assert.Contains("unixsocket node.sock", File.ReadLines(Machine(1).PathOf("node-1/release.conf")));
        Assert.DoesNotContain("unixsocket node.sock", File.ReadLines(deep.PathOf("node-1/release.conf")));
    }

    [Fact]
    public void A_moved_directory_keeps_its_edits_and_no_old_path()
    {
        Init(1);
        File.AppendAllText(Machine(1).CommonConfigFile, "io-threads 2\n");
        Directory.Move(Machine(1).Root, Machine(2).Root);
        Directory.Delete(Machine(2).NodeFolder(0), recursive: true);
        new NodeConfigs(Machine(2)).Write();
        Assert.DoesNotContain(Files(), file => file.Contains(Machine(1).Root, StringComparison.Ordinal));
        Assert.EndsWith("io-threads 2\n", File.ReadAllText(Machine(2).CommonConfigFile), StringComparison.Ordinal);
        Assert.True(Directory.Exists(Machine(2).NodeFolder(0)));
    }

    [Fact]
    public void A_machine_of_another_region_cannot_confirm_a_removal()
    {
        Join(2, $"{Found()}");
        MachineDirectory second = Machine(2);
        Assert.True(Retirement.IsInSameCluster(second, Address(1)));
        second.Settings = second.Settings with { Cluster = "standby" };
        Assert.False(Retirement.IsInSameCluster(second, Address(1)));
    }

    [Fact]
    public void The_service_finishes_an_interrupted_deletion_of_the_secrets()
    {
        JoinToken token = Found();
        Join(2, $"{token}");
        string settings = File.ReadAllText(Machine(2).SettingsFile);
        Retirement.DeleteSecrets(Machine(2));
        File.WriteAllText(Machine(2).SettingsFile, settings);
        var service = new MachineService(Machine(2), static _ => throw new InvalidOperationException("No node may start."));
        Assert.Contains("taken out", Assert.Throws<MachineException>(() => service.Run()).Message, StringComparison.Ordinal);
        Join(2, $"{token}");
        Assert.Equal(Machine(1).ReadSecrets(), Machine(2).ReadSecrets());
        Assert.False(File.Exists(Machine(2).PathOf("retired")));
    }

    [Fact]
    public void Nodes_start_without_the_port_for_clients_until_the_cluster_is_set_up()
    {
        Init(1);
        var configs = new NodeConfigs(Machine(1));
        Assert.Contains("--primary-port-closed yes", string.Join(' ', configs.ServerArguments), StringComparison.Ordinal);
        File.Delete(Machine(1).PathOf("founding"));
        Assert.Contains("--primary-port-closed no", string.Join(' ', configs.ServerArguments), StringComparison.Ordinal);
    }

    [Fact]
    public void The_service_stores_nothing_from_an_invalid_request()
    {
        Endpoint service = Found().Services[0];
        MachineDirectory first = Machine(1);
        AssertRefused("other secrets", () => Peers.Send(service, first.ServiceTls, "PING", "wrong"));
        AssertRefused(ServiceProtocol.UnknownRequest, () => Peers.CallOwn(first, "STORE", "password", "new"));
        AssertRefused("not finished", () => Peers.CallOwn(first, "PING", new string('x', RequestListener.MaxConnectionBytes)));
        Assert.Empty(Peers.CallOwn(first, "PING"));
    }
}
