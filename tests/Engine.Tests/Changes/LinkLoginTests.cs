using System;
using System.Linq;
using System.Text;
using Hexad.ChangeLog;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Changes;

/// <summary>How a standby's link logs in, and what both ends do with bad input.</summary>
public sealed class LinkLoginTests
{
    private const string File = "/secrets/password", Secret = "s3 cr3t";

    private readonly LoggingCluster _source = new();

    [Fact]
    public void The_password_is_read_for_each_connection_as_people_save_it_and_is_shown_nowhere()
    {
        Follower standby = Standby();
        NetClient monitor = _source[0].Connect();
        monitor.Run("MONITOR");
        _source.Ask(0, "CONFIG SET slowlog-log-slower-than 0");
        SetUser("on", $">{Secret}", "%R~*", "+xchanges");
        byte[][] files =
        [
            .. ((string[])["", "\n", "\r\n", " \r\n\r\n"]).Select(static end => Encoding.UTF8.GetBytes(Secret + end)),
            .. ((Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
                .Select(static it => it.GetBytes($"\uFEFF{Secret}\r\n")),
        ];
        foreach (byte[] file in files)
        {
            standby.Link.Dispose();
            standby.Host.Disk[File] = file;
            standby.Pin().Pull();
        }

        standby.CopyNext();
        Assert.Empty(standby.Problems);

        SetUser("resetpass", ">next");
        standby.Link.Dispose();
        SourceProblem refused = Problem(standby);
        Assert.Equal(SourceFault.Login, refused.Fault);
        standby.Host.Disk[File] = "next"u8.ToArray();
        standby.Pull();
        string[] shown =
            [refused.Text, monitor.Read(), _source.Ask(0, "SLOWLOG GET 200"), _source.Ask(0, "ACL LOG"), standby.Ask("INFO all")];
        Assert.DoesNotContain(shown.Concat(_source[0].Lines).Concat(standby.Host.Lines), static text => text.Contains(Secret));
    }

    [Fact]
    public void A_file_without_one_password_a_lack_of_rights_and_a_wrong_port_each_have_their_problem()
    {
        Follower standby = Standby();
        Assert.Equal(SourceFault.Secret, Problem(standby).Fault);
        foreach ((string text, string cause) in ((string, string)[])
            [("\r\n", "empty"), ("a\nb", "more than one line"), ("a\0b\0", "UTF-8"), (new string('a', 5000), "longer")])
        {
            standby.Host.Disk[File] = Encoding.UTF8.GetBytes(text);
            Assert.Matches($"{File}.*{cause}", Problem(standby).Text);
        }

        standby.Host.Disk[File] = Encoding.UTF8.GetBytes(Secret);
        foreach (string[] rights in (string[][])[["~*", "+@read"], ["~a*", "+xchanges"]])
        {
            SetUser(["reset", "on", $">{Secret}", .. rights]);
            Assert.Matches(@"Give it %R~\* \+xchanges", Problem(standby).Text);
        }

        Assert.Equal(SourceFault.Unreachable, Problem(new Follower(_source.Net, 7298)).Fault);
        Assert.Equal(SourceFault.NoLog, Problem(new Follower(_source.Net, standby.Host.Port)).Fault);
        Assert.Equal(SourceFault.Certificate, Problem(new Follower(_source.Net, _source[0].Port, static it => it.StandbyTls = true)).Fault);
        Assert.Equal(Ok, _source.Ask(1, "CONFIG SET requirepass x"));
        Assert.Equal(SourceFault.Login, Problem(new Follower(_source.Net, _source[1].Port)).Fault);
    }

    [Fact]
    public void A_slow_TLS_handshake_gets_more_time_in_the_next_attempt()
    {
        Assert.Equal(Ok, _source.Ask(0, "CONFIG SET tls-port 7299"));
        var standby = new Follower(_source.Net, 7299, static it => it.StandbyTls = true);
        standby.Host.TlsHandshakeMs = 8000;
        standby.Pin().Pull();
        Assert.Single(standby.Problems);

        // After a success, a node that hangs is given up as early as at first.
        standby.Host.Step(standby.Link.Dispose);
        standby.Pull();
        Assert.Equal(2, standby.Problems.Count);
    }

    [Theory]
    [InlineData("-ERR unknown command 'XCHANGES'\r\n", SourceFault.Version)]
    [InlineData("-LINKVERSION 2\r\n", SourceFault.Version)]
    [InlineData("-LOADING \u001b[2J\n\r\n", SourceFault.Unavailable)]
    [InlineData("HTTP/1.1 400 Bad Request\r\n", SourceFault.Malformed)]
    [InlineData("$999999999999\r\n", SourceFault.Malformed)]
    [InlineData("$3\r\nera\r\n", SourceFault.Malformed)]
    [InlineData("+OK\r\n", SourceFault.Malformed)]
    [InlineData("$100\r\nversion:1", SourceFault.Unreachable)]
    public void Any_reply_of_another_server_is_a_problem_of_one_line(string reply, SourceFault fault) =>
        Assert.Equal(fault, ProblemWith(reply, new Follower(_source.Net, _source[0].Port)).Fault);

    [Theory]
    [InlineData("ERR This port requires TLS\r\n")]
    [InlineData("-ERR This port requires TLS\r\n")]
    public void A_source_that_requires_TLS_is_not_said_to_refuse_the_login(string refusal)
    {
        Follower standby = Standby();
        standby.Host.Disk[File] = Encoding.UTF8.GetBytes(Secret);
        Assert.Contains("Set standby-tls yes", ProblemWith(refusal, standby).Text);
    }

    [Fact]
    public void A_server_that_repeats_the_password_is_not_quoted()
    {
        Follower standby = Standby();
        standby.Host.Disk[File] = Encoding.UTF8.GetBytes(Secret);
        SourceProblem problem = ProblemWith($"-ERR unknown command 'AUTH', with args beginning with: 'standby' '{Secret}'\r\n", standby);
        Assert.Equal((SourceFault.Login, false), (problem.Fault, problem.Text.Contains(Secret)));
    }

    [Fact]
    public void The_source_describes_itself_to_any_later_version_and_refuses_wrong_requests()
    {
        Assert.Contains("version:1\r\n", _source.Ask(0, "XCHANGES LINK 9 DESCRIBE"), StringComparison.Ordinal);
        (string Request, string Code)[] wrong =
        [
            ("9 WAIT", "LINKVERSION"), ("0 DESCRIBE", "LINKVERSION"), ("x DESCRIBE", "ERR"), ("1 WAIT", "TRYAGAIN"), ("1 OTHER", "ERR"),
            ("1 DESCRIBE 5-1/1", "ERR"), ("1 PULL 7 0-16384/1 1 1 n", "ERR"), ("1 PULL 7 0-1/1 1 -1 n", "ERR"),
            ("1 PULL 7 0-1/1 1 99999999999999 n", "ERR"), ("1 PULL 7 0-1/1 1 1 a\nb", "ERR"), ("1 PULL 6 0-1/1 1 1 n", "LINKERA"),
            ("1 COPY 6 0-1/1 1 1", "LINKERA"), ("1 COPY 7  1 1", "ERR"), ("1 PART other 1 0", "TRYAGAIN"),
            ($"1 PART {NetScene.Id(_source[1])} 1 0", "TRYAGAIN"), ("1 PULL 7 0-1/1 1 1 n and more words", "ERR"),
            ("1 PULL 7 0-1/1 1 1", "ERR"),
        ];
        Assert.Equal(wrong, wrong.Select(it => (it.Request, _source.Ask(0, $"XCHANGES LINK {it.Request}").Split(' ')[0][1..])));
    }

    private static SourceProblem Problem(Follower standby) =>
        standby.AwaitProblem(() => standby.Link.Describe(Follower.AllSlots, _ => Assert.Fail("a description")));

    // The node itself does not get the request.
    private SourceProblem ProblemWith(string reply, Follower standby)
    {
        _source[0].ReceivesAtMs = _source.Net.NowMs + 100_000;
        _source.Net.At(10, () => _source[0].Say(reply));
        SourceProblem problem = Problem(standby);
        Assert.DoesNotMatch(@"\p{C}", problem.Text);
        return problem;
    }

    private Follower Standby() =>
        new(_source.Net, _source[0].Port + PrimaryOffset, static it => (it.StandbyUser, it.StandbyPasswordFile) = ("standby", File));

    private void SetUser(params string[] rules) =>
        Assert.Equal(Ok, _source.Cluster.Call(_source[0].Connect(), ["ACL", "SETUSER", "standby", .. rules]));
}
