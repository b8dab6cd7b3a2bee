using System;
using System.IO;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;

namespace Hexad.Bucket;

/// <summary>The server, the region and the credentials, from the variables that the tools of AWS read.</summary>
/// <remarks>The library's own search is not used, because it ends with asking for the metadata of an EC2 instance.</remarks>
/// <param name="environment">Returns the value of a variable.</param>
/// <param name="usesInstanceRole">Whether that metadata may be asked for credentials.</param>
public sealed class S3Settings(Func<string, string?> environment, bool usesInstanceRole = false)
{
    internal AmazonS3Client CreateClient()
    {
        try
        {
            var profiles = new CredentialProfileStoreChain(Variable("AWS_SHARED_CREDENTIALS_FILE"));
            profiles.TryGetProfile(Variable("AWS_PROFILE") ?? "default", out CredentialProfile? profile);
            return new AmazonS3Client(FindCredentials(profile, profiles), CreateConfig(profile));
        }
        catch (Exception e) when (e is AmazonClientException or InvalidOperationException or ArgumentException or InvalidDataException)
        {
            throw new IOException($"The settings for S3 cannot be used: {e.Message}", e);
        }
    }

    private AmazonS3Config CreateConfig(CredentialProfile? profile)
    {
        string region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? profile?.Region?.SystemName ?? "us-east-1";
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RegionEndpoint = RegionEndpoint.GetBySystemName(region),
            // Several other servers refuse the checksums that the library adds by default.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if ((Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL") ?? profile?.EndpointUrl) is not { } url) return config;
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https"))
            throw new IOException("AWS_ENDPOINT_URL must begin with https:// or http://.");
        (config.ServiceURL, config.AuthenticationRegion, config.ForcePathStyle) = (url, region, true);
        return config;
    }

    private AWSCredentials FindCredentials(CredentialProfile? profile, CredentialProfileStoreChain profiles)
    {
        if (Variable("AWS_ACCESS_KEY_ID") is { } id && Variable("AWS_SECRET_ACCESS_KEY") is { } secret)
        {
            return Variable("AWS_SESSION_TOKEN") is { } token
                ? new SessionAWSCredentials(id, secret, token)
                : new BasicAWSCredentials(id, secret);
        }

        if (profile?.Options is { RoleArn: null } and ({ AccessKey: not null } or { CredentialProcess: not null }))
            return profile.GetAWSCredentials(profiles);
        if ((Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") ?? Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")) is not null)
            return new GenericContainerCredentials();
        return usesInstanceRole ? new InstanceProfileAWSCredentials() : throw new IOException(
            "There are no credentials for the bucket. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or let AWS_PROFILE name a profile "
            + "that has keys or a credential_process.");
    }

    private string? Variable(string name) => environment(name)?.Trim() is { Length: > 0 } value ? value : null;
}
