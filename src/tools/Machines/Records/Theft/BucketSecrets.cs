using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The key and the login of a region's bucket after a theft. The login has the server's address, so it is confirmed too.</summary>
internal static class BucketSecrets
{
    public static readonly string[] Names = [BackupTarget.KeySecret, BackupTarget.LoginSecret, BackupTarget.AuthoritySecret];

    private static readonly string[] ShownVariables = ["AWS_ACCESS_KEY_ID", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "instance-role"];

    public static IEnumerable<AccessEntry> List(string region, Dictionary<string, string> secrets) =>
        secrets.Where(static secret => secret.Value.Length > 0).Select(secret =>
            new AccessEntry(region, AccessKind.Secret, secret.Key, secret.Value) { Description = Describe(secret.Key, secret.Value) });

    /// <summary>The confirmed login, and a new key before all earlier ones, which stay for what they have encrypted.</summary>
    public static IEnumerable<SecretEntry> Renewed(string regionId, AccessList confirmed, IEnumerable<string> presentKeys)
    {
        string Confirmed(string name) => confirmed.ValueOf(AccessKind.Secret, name) ?? "";
        string[] keys = [.. presentKeys.Append(Confirmed(BackupTarget.KeySecret))
            .SelectMany(static text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries)).Distinct()];
        string newKey = Convert.ToHexStringLower(Ambient.RandomBytes(BackupTarget.KeyBytes));
        yield return new SecretEntry(BackupTarget.KeySecret, regionId, keys.Length == 0 ? "" : string.Join('\n', keys.Prepend(newKey)));
        yield return new SecretEntry(BackupTarget.LoginSecret, regionId, Confirmed(BackupTarget.LoginSecret));
        yield return new SecretEntry(BackupTarget.AuthoritySecret, regionId, Confirmed(BackupTarget.AuthoritySecret));
    }

    private static string Describe(string name, string value) => name switch
    {
        BackupTarget.KeySecret => "stays only to read older backups",
        BackupTarget.LoginSecret => string.Join(' ',
            value.Split('\n').Where(static line => line.Split('=', 2) is [var variable, [_, ..]] && ShownVariables.Contains(variable))),
        _ => $"its SHA-256 starts with {AccessList.Digest(value + "\n")}",
    };
}
