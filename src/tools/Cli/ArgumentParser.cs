using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>The result of parsing the command line: either options, or a message with which the program ends.</summary>
/// <param name="Options">The options; null if the program ends.</param>
/// <param name="ExitCode">The exit code if the program ends.</param>
/// <param name="Message">The message if the program ends; else a warning, or an empty text.</param>
public sealed record ParseOutcome(CliOptions? Options, int ExitCode, string Message)
{
    /// <summary>The program ends successfully, after printing the help or the version.</summary>
    public static ParseOutcome Done(string text) => new(null, 0, text);

    /// <summary>The program ends, because the command line is invalid.</summary>
    public static ParseOutcome Wrong(string text) => new(null, 1, text);
}

/// <summary>
/// Parses arguments by the rules of redis-cli: options come before the command, and everything from the first argument that is not an
/// option belongs to the command. <c>-h</c> is the host, or the help if it is the last argument.
/// </summary>
public sealed class ArgumentParser
{
    private const string PasswordWarning =
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n";

    private readonly string _program;
    private readonly string[] _arguments;
    private readonly CliOptions _options = new();
    private readonly StringBuilder _warnings = new();
    private int _at;
    private ParseOutcome? _end;
    private string? _host;
    private int? _port;
    private bool _resp2;
    private bool _resp3;
    private bool _resp3Preferred;
    private bool _rdb;
    private bool _functionsRdb;
    private readonly TlsArguments _tls = new();

    private ArgumentParser(string program, string[] arguments, bool outputIsTerminal)
    {
        _program = program;
        _arguments = arguments;
        _options.Output = outputIsTerminal ? OutputMode.Standard : OutputMode.Raw;
    }

    /// <summary>Parses a command line.</summary>
    /// <param name="program">The program as the user started it.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="outputIsTerminal">Determines the default output mode.</param>
    /// <param name="environment">Reads an environment variable.</param>
    public static ParseOutcome Parse(string program, string[] arguments, bool outputIsTerminal, Func<string, string?> environment)
    {
        var parser = new ArgumentParser(program, arguments, outputIsTerminal);
        return parser.Run(environment);
    }

    private ParseOutcome Run(Func<string, string?> environment)
    {
        while (_at < _arguments.Length && _end is null)
        {
            string name = _arguments[_at];
            bool known = TakeFlag(name) || TakeClusterFlag(name) || _tls.TryTake(_arguments, ref _at)
                || (_at + 1 < _arguments.Length && (TakeValue(name) || TakeClusterValue(name)));
            if (known)
            {
                _at++;
                continue;
            }

            if (_end is not null) break;
            if (_options.Cluster is not null && !IsOption(name))
            {
                TakeClusterArguments();
                continue;
            }

            if (IsOption(name)) return Unrecognized(name);
            break;
        }

        if (_end is not null) return _end;
        _options.CommandStart = _at;
        return Finish(environment);
    }

    private ParseOutcome Unrecognized(string name)
    {
        string help = UsageText.Of(_program) + ClusterCommands.Help(CommandLineForm.RedisCli);
        return ParseOutcome.Wrong($"Unrecognized option or bad number of args for: '{name}'\n{OptionHint.Line(name, help)}");
    }

    /// <summary>An option without a value.</summary>
    private bool TakeFlag(string name)
    {
        switch (name)
        {
            case "--help": return End(ParseOutcome.Done(UsageText.Of(_program)));
            case "-h" when _at + 1 == _arguments.Length: return End(ParseOutcome.Done(UsageText.Of(_program)));
            case "-v" or "--version":
                return End(ParseOutcome.Done($"redis-cli {Versions.Redis} (Hexad {Versions.Hexad}, {Build.OfProgram})\n"));
            case "--cluster" when _at + 1 == _arguments.Length: return End(ParseOutcome.Wrong(UsageText.Of(_program)));
            case "-x": _options.LastArgumentFromInput = true; return true;
            case "--no-auth-warning": _options.NoPasswordWarning = true; return true;
            case "--askpass": _options.AskPassword = true; return true;
            case "--raw": _options.Output = OutputMode.Raw; return true;
            case "--no-raw": _options.Output = OutputMode.Standard; return true;
            case "--quoted-input": _options.QuotedInput = true; return true;
            case "--csv": _options.Output = OutputMode.Csv; return true;
            case "--json": _options.Output = OutputMode.Json; return _resp3Preferred = true;
            case "--quoted-json": _options.Output = OutputMode.QuotedJson; return _resp3Preferred = true;
            case "--latency": return TakeMode(CliMode.Latency);
            case "--latency-history": return TakeMode(CliMode.LatencyHistory);
            case "--latency-dist": return TakeMode(CliMode.LatencyDistribution);
            case "--mono": return _options.Monochrome = true;
            case "--slave" or "--replica": return TakeMode(CliMode.Replica);
            case "--stat": return TakeMode(CliMode.Stat);
            case "--scan": return TakeMode(CliMode.Scan);
            case "--changes": return TakeMode(CliMode.Changes);
            case "--pipe": return TakeMode(CliMode.Pipe);
            case "--bigkeys": return TakeMode(CliMode.BigKeys);
            case "--memkeys": return TakeMode(CliMode.MemoryKeys);
            case "--keystats": return TakeMode(CliMode.KeyStatistics);
            case "--hotkeys": return TakeMode(CliMode.HotKeys);
            case "-c": return _options.FollowRedirections = true;
            case "-e": return _options.FailOnError = true;
            case "--verbose": return _options.Verbose = true;
            case "-2": return _resp2 = true;
            case "-3": return _resp3 = true;
            case "-4":
                _options.PrefersIpv6 = false;
                return true;
            case "-6": return _options.PrefersIpv6 = true;
            case "--ldb":
                _options.ScriptDebugMode ??= "YES";
                return true;
            case "--ldb-sync-mode":
                _options.ScriptDebugMode = "SYNC";
                return true;
            default: return false;
        }
    }

    /// <summary>An option whose value is the next argument.</summary>
    private bool TakeValue(string name)
    {
        string value = _arguments[_at + 1];
        switch (name)
        {
            case "-h": _host = value; break;
            case "-p": TakePort(CNumber.Integer(value)); break;
            case "-t": TakeTimeout(value); break;
            case "--wait": TakeWait(value); break;
            case "--wait-for":
                _options.AwaitedText = value;
                _options.Waiting ??= new Waiting(Waiting.DefaultSeconds);
                break;
            case "-s": _options.SocketPath = value; break;
            case "-a" or "--pass": _options.Password = value; break;
            case "--user": _options.User = value; break;
            case "--name": _options.ClientName = LosslessUtf8.GetBytes(value); break;
            case "-u":
                TakeUri(value);
                break;
            case "-n": _options.Database = CNumber.Int32(value); break;
            case "-r": _options.Repeat = CNumber.Integer(value); break;
            case "-i": _options.IntervalUs = (long)(CNumber.Real(value) * 1_000_000); break;
            case "-X": _options.InputTag = value; break;
            case "-d": _options.ElementDelimiter = LosslessUtf8.GetBytes(value); break;
            case "-D": _options.ReplyDelimiter = LosslessUtf8.GetBytes(value); break;
            case "--pattern": _options.Pattern = LosslessUtf8.GetBytes(value); break;
            case "--quoted-pattern":
                _options.Pattern = QuotedText.Unquote(LosslessUtf8.GetBytes(value));
                if (_options.Pattern is null) End(ParseOutcome.Wrong("Invalid quoted string specified for --quoted-pattern.\n"));
                break;
            case "--since": _options.Since = value; break;
            case "--count": _options.ScanCount = CNumber.Int32(value); break;
            case "--intrinsic-latency":
                TakeMode(CliMode.IntrinsicLatency);
                _options.IntrinsicSeconds = CNumber.Int32(value);
                break;
            case "--lru-test":
                TakeMode(CliMode.LruTest);
                _options.LruKeys = CNumber.Integer(value);
                break;
            case "--rdb": TakeRdb(CliMode.Rdb, value); break;
            case "--functions-rdb": TakeRdb(CliMode.FunctionsRdb, value); break;
            case "--pipe-timeout": _options.PipeTimeoutSeconds = CNumber.Int32(value); break;
            case "--top" when int.TryParse(value, out int top) && top >= 0: _options.TopKeys = top; break;
            case "--cursor" when ulong.TryParse(value, out ulong cursor): _options.FirstCursor = cursor; break;
            case "--memkeys-samples" or "--keystats-samples":
                TakeMode(name == "--memkeys-samples" ? CliMode.MemoryKeys : CliMode.KeyStatistics);
                _options.MemorySamples = CNumber.Int32(value);
                break;
            case "--eval": _options.ScriptFile = value; break;
            case "--show-pushes": TakeShowPushes(value); break;
            case "--test_hint":
                TakeMode(CliMode.Hints);
                _options.HintLine = value;
                break;
            case "--test_hint_file":
                TakeMode(CliMode.Hints);
                _options.HintFile = value;
                break;
            default: return false;
        }

        _at++;
        return true;
    }

    private bool TakeClusterFlag(string name)
    {
        // Cluster options may come before --cluster.
        ClusterRequest request = _options.Cluster ?? _early;
        ClusterRequest? changed = name == "--cluster-from-askpass"
            ? request with { FromCredentials = request.FromCredentials with { Password = AskedPassword } }
            : ClusterName(name) is { } plain ? ClusterOptions.Flag(request, plain) : null;
        return Keep(changed);
    }

    /// <summary>A placeholder for a password that the program asks for.</summary>
    public const string AskedPassword = "\0asked";

    private ClusterRequest _early = new() { Command = "" };

    private bool TakeClusterValue(string name)
    {
        ClusterRequest request = _options.Cluster ?? _early;
        string value = _arguments[_at + 1];
        if (name == "--cluster") return TakeCluster(value);
        if (name == "--cluster-weight") return TakeWeights(request);
        if (ClusterName(name) is not { } plain || !Keep(ClusterOptions.Valued(request, plain, value))) return false;
        _at++;
        return true;
    }

    /// <summary>The name of an option without <c>--cluster-</c>; null if it does not start with that.</summary>
    private static string? ClusterName(string option)
    {
        const string Prefix = "--cluster-";
        return option.StartsWith(Prefix, StringComparison.Ordinal) ? option[Prefix.Length..] : null;
    }

    private bool TakeCluster(string command)
    {
        if (_options.Cluster is not null) return End(ParseOutcome.Wrong(UsageText.Of(_program)));
        _options.Mode = CliMode.Cluster;
        _options.Cluster = _early with { Command = command, Arguments = Plain(_at + 2) };
        _at += 1 + _options.Cluster.Arguments.Count;
        return true;
    }

    /// <summary>Parses arguments of a cluster command that come after its options.</summary>
    private void TakeClusterArguments()
    {
        List<string> plain = Plain(_at);
        if (_options.Cluster!.Arguments.Count == 0) _options.Cluster = _options.Cluster with { Arguments = plain };
        else plain = [plain[0]];
        _at += plain.Count;
    }

    private bool TakeWeights(ClusterRequest request)
    {
        if (request.Weights.Count > 0)
        {
            return End(ParseOutcome.Wrong("WARNING: you cannot use --cluster-weight more than once.\n"
                + "You can set more weights by adding them as a space-separated list, ie:\n--cluster-weight n1=w n2=w\n"));
        }

        var weights = new List<string>();
        for (int i = _at + 1; i < _arguments.Length && !_arguments[i].StartsWith("--", StringComparison.Ordinal)
            && _arguments[i].Contains('='); i++)
            weights.Add(_arguments[i]);
        _at += weights.Count;
        return Keep(request with { Weights = weights });
    }

    private List<string> Plain(int from)
    {
        var plain = new List<string>();
        for (int i = from; i < _arguments.Length && !IsOption(_arguments[i]); i++) plain.Add(_arguments[i]);
        return plain;
    }

    private bool Keep(ClusterRequest? changed)
    {
        if (changed is null) return false;
        if (_options.Cluster is not null) _options.Cluster = changed;
        else _early = changed;
        return true;
    }

    private bool TakeMode(CliMode mode)
    {
        // As Redis: of several modes, the first one in the order of the enum runs.
        if (_options.Mode == CliMode.Cluster) return true;
        if (_options.Mode == CliMode.Commands || mode < _options.Mode || _options.Mode == CliMode.Latency) _options.Mode = mode;
        return true;
    }

    private void TakePort(long port)
    {
        if (port is < 0 or > 65535) End(ParseOutcome.Wrong("Invalid server port.\n"));
        else _port = (int)port;
    }

    private void TakeUri(string text)
    {
        if (RedisUri.Parse(text, out RedisUri uri) is { } fault)
        {
            End(ParseOutcome.Wrong(fault + "\n"));
            return;
        }

        _host = uri.Host ?? _host;
        _port = uri.Port ?? _port;
        _options.User = uri.User ?? _options.User;
        _options.Password = uri.Password ?? _options.Password;
        _options.Database = uri.Database ?? _options.Database;
        _tls.IsOn |= uri.UsesTls;
    }

    private void TakeTimeout(string seconds)
    {
        double ms = CNumber.Real(seconds) * 1000;
        if (ms is >= 0 and <= int.MaxValue) _options.ConnectTimeoutMs = (int)Math.Ceiling(ms);
        else End(ParseOutcome.Wrong("Invalid connection timeout for -t.\n"));
    }

    private void TakeWait(string text)
    {
        if (int.TryParse(text, out int seconds) && seconds >= 0) _options.Waiting = new Waiting(seconds);
        else End(ParseOutcome.Wrong("Option --wait takes a number of seconds.\n"));
    }

    private void TakeRdb(CliMode mode, string file)
    {
        TakeMode(mode);
        _options.RdbFile = file;
        if (mode == CliMode.Rdb) _rdb = true;
        else _functionsRdb = true;
    }

    private void TakeShowPushes(string value)
    {
        if (value.StartsWith("n", StringComparison.OrdinalIgnoreCase)) _options.ShowPushes = false;
        else if (value.StartsWith("y", StringComparison.OrdinalIgnoreCase)) _options.ShowPushes = true;
        else _warnings.Append($"Unknown --show-pushes value '{value}' (valid: '[y]es', '[n]o')\n");
    }

    private ParseOutcome Finish(Func<string, string?> environment)
    {
        if (_options.SocketPath is not null && _options.FollowRedirections)
            return ParseOutcome.Wrong("Options -c and -s are mutually exclusive.\n");
        if (_options.AwaitedText is not null && (_options.Mode != CliMode.Commands || _at == _arguments.Length))
            return ParseOutcome.Wrong("Option --wait-for needs a command for the server, such as INFO.\n");
        if (_resp2 && _resp3) return ParseOutcome.Wrong("Options -2 and -3 are mutually exclusive.\n");
        if (_options.Password is not null && !_options.NoPasswordWarning) _warnings.Append(PasswordWarning);
        if (_rdb && _functionsRdb) return ParseOutcome.Wrong("Option --functions-rdb and --rdb are mutually exclusive.\n");
        if (_options.LastArgumentFromInput && _options.InputTag is not null)
            return ParseOutcome.Wrong("Options -x and -X are mutually exclusive.\n");
        if (_options.ScriptDebugMode is not null && _options.ScriptFile is null)
            return ParseOutcome.Wrong("Options --ldb and --ldb-sync-mode require --eval.\n");
        if (_options is { Pattern: not (null or [(byte)'*']), Cluster.Command: "restore" or "conflicts" })
            return ParseOutcome.Wrong("The keys of a restore are chosen with --cluster-pattern.\n");
        _options.Protocol = _resp2
            ? ProtocolChoice.Resp2
            : _resp3 ? ProtocolChoice.Resp3
            : _resp3Preferred ? ProtocolChoice.Resp3Preferred : ProtocolChoice.Default;
        _options.Password ??= environment("VALKEYCLI_AUTH") ?? environment("REDISCLI_AUTH");
        _options.Tls = _tls.Result;
        if (_tls.Warning is { } warning) _warnings.Append(warning).Append('\n');
        if (_options.Cluster is not null)
        {
            _options.Cluster = _options.Cluster with
            {
                Yes = _options.Cluster.Yes || environment("REDISCLI_CLUSTER_YES") == "1",
                Json = _options.Cluster.Json || _options.Output == OutputMode.Json,
                StateFolder = StateFile.FolderOf(environment),
                Verbose = _options.Verbose,
                Credentials = _options.Credentials,
                FromCredentials = _options.Cluster.FromCredentials with { Tls = _options.Tls },
            };
        }

        (_options.Host, _options.Port) = (_host ?? _options.Host, _port ?? _options.Port);
        if (!_tls.HasOptions && _options.SocketPath is null
            && MachineAccess.Find(environment, line => _warnings.Append(line).Append('\n')) is { } machine) UseMachine(machine);
        return new ParseOutcome(_options, 0, _warnings.ToString());
    }

    private void UseMachine(MachineAccess machine)
    {
        Credentials login = machine.Complete(new Credentials(_options.User, _options.AskPassword ? AskedPassword : _options.Password));
        if (_options.Cluster is { } request)
        {
            if (ClusterCommands.ForMachine(request, machine, addsAddress: _host is null && _port is null) is not { } own) return;
            _options.Cluster = own with { Credentials = login };
        }
        else
        {
            if (machine.Resolve(_program, _host, _port) is not { } server) return;
            (_options.Host, _options.Port) = (server.Host, server.Port);
        }

        (_options.User, _options.Password, _options.Tls, _options.Machine) = (login.User, login.Password, login.Tls, login.Machine);
    }

    private bool End(ParseOutcome outcome)
    {
        _end = outcome;
        return true;
    }

    private static bool IsOption(string argument) => argument.StartsWith('-');
}
