using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>Follows the changelog's notice on passwords in slow logs. Each advised command must be in the changelog as it is run.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class SecurityNoticeTests
{
    private const string Functions = """
        refuses() { user=$1 password=$2; shift 2; hexad cli --user "$user" --pass "$password" "$@" ping 2>&1 | grep WRONGPASS; }
        each() { for node in $nodes; do hexad cli -e -h ${node%:*} -p ${node#*:} "$@" || return 1; done; }
        """;

    private const string Nodes = """
        nodes='127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 127.0.0.1:7004 127.0.0.1:7005 127.0.0.1:7006'
        start() { for n in 1 2 3 4 5 6; do hexad server $n/hexad.conf >/dev/null & done; each --wait 60 ping; }
        linked() { [ "$(each info replication | grep -c master_link_status:up)" = 3 ]; }
        for n in 1 2 3 4 5 6; do
            mkdir $n && printf '%s\n' "dir $PWD/$n" "port 700$n" 'cluster-enabled yes' 'appendonly yes' 'repl-diskless-sync-delay 0' \
                'auto-failover-on-shutdown no' 'masterauth old' >$n/hexad.conf
        done
        """;

    private static readonly string Changelog = File.ReadAllText(SourceTree.PathTo("CHANGELOG.md"));

    [Theory]
    [InlineData("three_created", "6380")]
    [InlineData("three_machines", "6380 6381 6382")]
    public void Machines_have_empty_slow_logs_refuse_all_old_passwords_and_keep_their_data(string setUp, string ports)
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require(Functions);
        terminal.Require($"{setUp} --node-memory 64mb && hexad status --wait 120 && hexad cli -e mset a 1 b 2 c 3");
        terminal.Require($"nodes=$(for port in {ports}; do printf '127.0.0.%s ' 1:$port 2:$port 3:$port; done)");
        terminal.Require("old_node=$(cat a/secrets/node-password) old_default=$(cat a/secrets/password) old_web=$(hexad add-user web)");
        terminal.Require("hexad status --wait 120");
        (string User, string Old)[] users = [("hexad", "$old_node"), ("default", "$old_default"), ("web", "$old_web")];
        foreach ((string user, string old) in users) terminal.Require($"each --user {user} --pass {old} ping");
        terminal.Require("hexad cli -h 127.0.0.2 --user default --pass $old_default blpop none 0 &");
        terminal.Require("hexad cli -h 127.0.0.3 --user web --pass $old_web blpop none 0 &");
        terminal.Require("waiting() { [ \"$(hexad cli client list | grep -c cmd=blpop)\" = $1 ]; }; eventually waiting 2");

        FillAndClearSlowLogs(terminal, ForMachines("hexad cli --cluster call ADDRESS:6380 slowlog reset"));
        terminal.Require(Advised("hexad rotate secrets"));
        terminal.Require(Advised("hexad rotate password"));
        terminal.Require(Advised("hexad rotate password --finish"));
        terminal.Require($"web=$({ForMachines("hexad add-user NAME --rotate")})");
        terminal.Require(ForMachines("hexad add-user NAME --rotate --finish"));

        terminal.Require("hexad status --wait 120 && eventually waiting 0");
        foreach ((string user, string old) in users)
            terminal.Require($"(for node in $nodes; do refuses {user} {old} -h ${{node%:*}} -p ${{node#*:}} || exit 1; done)");
        Assert.Equal("1\n2\n3", terminal.Require("hexad cli --user web --pass $web mget a b c"));
        Assert.Equal("1\n2\n3", terminal.Require("hexad cli --user default --pass $(cat a/secrets/password) mget a b c"));
    }

    [Theory]
    [InlineData("default", "CONFIG SET requirepass NEW")]
    [InlineData("node", "ACL SETUSER NAME <OLD")]
    public void Manually_configured_nodes_replicate_and_refuse_the_old_password_also_after_a_restart(string user, string revocation)
    {
        Terminal.SkipUnlessAvailable();
        using var terminal = new Terminal(SourceTree.Hexad);
        terminal.Require(Functions);
        terminal.Require(Nodes);
        bool hasAclFile = user != "default";
        terminal.Require(hasAclFile
            ? """
              for n in 1 2 3 4 5 6; do
                  printf '%s\n' 'user default on >admin ~* &* +@all' 'user node on >old ~* &* +@all' >$n/users.acl
                  printf '%s\n' "aclfile $PWD/$n/users.acl" 'masteruser node' >>$n/hexad.conf
              done; export REDISCLI_AUTH=admin
              """
            : "echo requirepass old | tee -a ?/hexad.conf && export REDISCLI_AUTH=old");
        terminal.Require("start && hexad cli --cluster create $nodes --cluster-replicas 1 --cluster-yes && eventually linked");
        terminal.Require("hexad cli -e -c -p 7001 --wait 60 set key kept");
        string OnEach(string command) => "each " + string.Join(' ', Advised(command).Split(' ')
            .Select(argument => $"'{argument.Replace("NAME", user).Replace("NEW", "new").Replace("OLD", "old")}'"));

        FillAndClearSlowLogs(terminal, OnEach("SLOWLOG RESET"));
        terminal.Require(OnEach("ACL SETUSER NAME >NEW"));
        terminal.Require(OnEach("CONFIG SET masterauth NEW"));
        if (!hasAclFile) terminal.Require("export REDISCLI_AUTH=new");
        terminal.Require(OnEach(revocation));
        terminal.Require(OnEach("CLIENT KILL USER NAME"));
        terminal.Require(OnEach("CONFIG REWRITE"));
        if (hasAclFile) terminal.Require(OnEach("ACL SAVE"));

        AssertRotated();
        terminal.Require("each shutdown && wait && start");
        AssertRotated();

        void AssertRotated()
        {
            terminal.Require("eventually linked");
            terminal.Require($"(for node in $nodes; do refuses {user} old -p ${{node#*:}} || exit 1; done)");
            terminal.Require($"hexad cli -c -p 7001 --user {user} --pass new --wait 60 --wait-for kept get key");
        }
    }

    private static string Advised(string command)
    {
        Assert.Contains($"`{command}`", Changelog);
        return command;
    }

    private static string ForMachines(string command) => Advised(command).Replace("ADDRESS", "127.0.0.1").Replace("NAME", "web");

    private static void FillAndClearSlowLogs(Terminal terminal, string clear)
    {
        const string Count = "each slowlog get -1 | grep -cx leaked";
        terminal.Require("each eval_ro 'for i = 1, 1e7 do end' 0 leaked");
        Assert.Equal(terminal.Require("echo $nodes | wc -w"), terminal.Require(Count));
        terminal.Require(clear);
        Assert.Equal("0", terminal.Run(Count).Output.Trim());
    }
}
