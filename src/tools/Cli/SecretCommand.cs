using System;
using System.Linq;
using Hexad.Options;

namespace Hexad.Cli;

/// <summary>Recognizes commands with a password, so that the history does not contain them.</summary>
public static class SecretCommand
{
    /// <summary>Whether a command contains a password.</summary>
    public static bool Is(string[] words)
    {
        string[] lower = Array.ConvertAll(words, w => w.ToLowerInvariant());
        return lower switch
        {
            ["auth", ..] => true,
            ["acl", "setuser", ..] => true,
            ["acl", "dryrun", _, .. var inner] => Is(inner),
            ["command", "getkeys" or "getkeysandflags", .. var inner] => Is(inner),
            ["config", "set", .. var options] => HasSecretOption(options),
            ["sentinel", "config", "set", .. var options] => HasSecretOption(options),
            ["sentinel", "set", _, .. var options] => options.Any(IsSecretOption),
            ["hello", _, .. var rest] => HelloLogsIn(rest),
            ["migrate", _, _, _, _, _, .. var rest] => MigrateLogsIn(rest),
            _ => false,
        };
    }

    // The options of other servers are known only by their names.
    private static readonly string[] SecretEndings = ["auth", "pass", "password", "secret", "user"];

    private static bool HasSecretOption(string[] options) => options.Where((_, i) => i % 2 == 0).Any(IsSecretOption);

    private static bool IsSecretOption(string name) => NodeOptions.Find(name) is { } row
        ? row.Is(OptionTraits.Sensitive) || row.Id == OptionId.MasterUser
        : SecretEndings.Any(ending => name.EndsWith(ending, StringComparison.Ordinal));

    // HELLO [protover [AUTH username password] [SETNAME clientname]]
    private static bool HelloLogsIn(string[] options) => options switch
    {
        ["auth", _, _, ..] => true,
        ["setname", _, .. var rest] => HelloLogsIn(rest),
        _ => false,
    };

    // MIGRATE host port key|"" db timeout [COPY] [REPLACE] [AUTH password | AUTH2 username password] [KEYS key …]
    private static bool MigrateLogsIn(string[] options) => options switch
    {
        ["keys", _, ..] => false,
        ["auth", _, ..] or ["auth2", _, _, ..] => true,
        [_, .. var rest] => MigrateLogsIn(rest),
        _ => false,
    };
}
