using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

using Hexad.Client;
using Hexad.Control;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>
/// Sends each removed machine its <see cref="RemovalNotice"/>, again and again: it may return at any time, also from an image of its disk.
/// Each member does so, since only one may reach it.
/// </summary>
internal sealed class NoticeDuty(MachineDirectory machine)
{
    private const int PauseMs = 5000, TimeoutMs = 3000;
    private const string DisputesFile = "disputes";

    // The machine may have its certificate from a former authority.
    private readonly ConnectOptions _options = new()
    {
        ConnectTimeoutMs = TimeoutMs,
        ReplyTimeoutMs = TimeoutMs,
        Tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null),
    };

    public Duty Duty => new("removed machines", PauseMs, Run);

    /// <summary>The addresses of the removed machines that have disputed their last notice.</summary>
    public static string[] Disputing(MachineDirectory machine) => AddressList.Read(machine.PathOf(DisputesFile));

    /// <summary>Null if nothing at its address understands the notice, which is the usual case.</summary>
    public NoticeOutcome? Tell(KnownMachine removed, Roster roster)
    {
        try
        {
            using var connection = Connection.Open(machine.Settings.ServiceAt(removed.Address), _options);
            NoticeOutcome? Send(string key) =>
                connection.Call(RemovalNotice.For(removed with { NoticeKey = key }, roster)).Elements is [var code, ..]
                    ? Codes.Parse<NoticeOutcome>(code.Text) : null;

            // A rotation that ended while it left has given it the present key, which the roster has not followed.
            NoticeOutcome? outcome = Send(removed.NoticeKey);
            return outcome == NoticeOutcome.Disputed ? Send(RemovalNotice.KeyFor(machine, removed.Id)) ?? outcome : outcome;
        }
        catch (ConnectionException)
        {
            return null;
        }
    }

    private void Run(DutyContext context)
    {
        Roster roster = new MachineIdentity(machine).Roster;
        KnownMachine[] absent = [.. roster.Removed.Where(removed => roster.MemberAt(removed.Address) is null)];
        Task<NoticeOutcome?>[] calls = [.. absent.Select(removed => Ambient.Start(() => Tell(removed, roster)))];
        List<string> disputing = [];
        foreach ((KnownMachine removed, NoticeOutcome? outcome) in absent.Zip(calls.Select(Ambient.ResultOf)))
        {
            if (outcome == NoticeOutcome.Accepted) context.Log($"{removed.Address} has learned of its removal, and stops.");
            if (outcome == NoticeOutcome.Disputed) disputing.Add(removed.Address);
        }

        AddressList.Write(machine.PathOf(DisputesFile), disputing);
    }
}
