using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Cli;

/// <summary>
/// Parses arguments by the rules of redis-trib: <c>command [options] arguments</c>. The options are those of redis-cli without the prefix
/// <c>cluster-</c>, which is accepted, too.
/// </summary>
public static class TribArguments
{
    /// <summary>
    /// Parses a command line; null if it is invalid. <paramref name="message"/> is the reason then; otherwise a warning, or empty.
    /// </summary>
    public static ClusterRequest? Parse(string[] args, Func<string, string?> environment, out string message)
    {
        message = "";
        if (args.Length == 0) return new ClusterRequest { Command = "help" };
        string? password = environment("REDISCLI_AUTH");
        string? user = null;
        var tls = new TlsArguments();
        var plain = new List<string>();
        var request = new ClusterRequest { Command = args[0] };
        for (int i = 1; i < args.Length; i++)
        {
            // Everything after "call host:port" belongs to the command to send.
            if (!args[i].StartsWith('-') || (request.Command == "call" && plain.Count >= 1))
            {
                plain.Add(args[i]);
                continue;
            }

            if (tls.TryTake(args, ref i)) continue;
            string name = args[i].TrimStart('-');
            if (name.StartsWith("cluster-", StringComparison.Ordinal)) name = name["cluster-".Length..];
            if (Flag(request, name) is { } flagged)
            {
                request = flagged;
                continue;
            }

            if (i + 1 == args.Length)
            {
                message = $"Unknown option or missing value: {args[i]}\n{Hint(args[i])}".TrimEnd();
                return null;
            }

            string value = args[++i];
            if (name is "password" or "pass" or "a") password = value;
            else if (name == "user") user = value;
            else if (Valued(request, name, value) is { } set) request = set;
            else
            {
                message = $"Unknown option: {args[i - 1]}\n{Hint(args[i - 1])}".TrimEnd();
                return null;
            }
        }

        string? warning = tls.Warning;
        MachineAccess? machine = tls.HasOptions ? null : MachineAccess.Find(environment, line => warning = line);
        message = warning ?? "";
        request = request with
        {
            Arguments = plain,
            FormerNodeCount = CNumber.Int32(environment("HEXAD_FORMER_NODES") ?? "0"),
            StateFolder = StateFile.FolderOf(environment),
            Credentials = new Credentials(password is null ? null : user, password) { Tls = tls.Result },
            FromCredentials = request.FromCredentials with { Tls = tls.Result },
        };
        return machine is not null && ClusterCommands.ForMachine(request, machine) is { } own
            ? own with { Credentials = machine.Complete(new Credentials(user, password)) } : request;
    }

    private static string Hint(string option) => OptionHint.Line(option, ClusterCommands.Help(CommandLineForm.RedisTrib));

    private static ClusterRequest? Flag(ClusterRequest request, string name) => name switch
    {
        "help" => request with { Command = "help" },
        "verbose" => request with { Verbose = true },
        "auto-weights" => request,
        _ => ClusterOptions.Flag(request, name),
    };

    private static ClusterRequest? Valued(ClusterRequest request, string name, string value) =>
        name == "weight" ? request with { Weights = [.. request.Weights, value] } : ClusterOptions.Valued(request, name, value);
}
