using System;

namespace Hexad.Machines;

/// <summary>The address of a bucket does not say on which server it is. Its login does.</summary>
internal static class BucketServer
{
    public static string Of(string login)
    {
        Func<string, string?> variable = BackupTarget.OptionsOf(login).Variables!;
        string?[] urls = [variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL")];
        return Array.Find(urls, static url => !string.IsNullOrEmpty(url))?.TrimEnd('/') ?? "AWS";
    }

    /// <summary>Says that this command's login names another server than the stored one; null if it does not.</summary>
    public static string? ChangeBy(CommandLine line) =>
        BackupTarget.LoginInEnvironment(line.Has(BucketSetup.InstanceRole.Name)).TryGetValue(BackupTarget.LoginSecret, out string? given)
        && line.Machine.FindSecret(BackupTarget.LoginSecret) is { } stored && Of(stored) != Of(given)
            ? $"The bucket has been at {Of(stored)}, and this login is for {Of(given)}." : null;
}
