# Parts that several workflows have. Each replaces the comments with its name, and an alias repeats it within a workflow.
# Only a site in a subfolder gets the lines that start with `#sub`, and a path in place of `<folder>/`.
# Pulumi saves its access token in PULUMI_CREDENTIALS_PATH, which the last step deletes. GITHUB_TOKEN is for `up --push`,
# the comment and plugin downloads, and ORRERY_GIT_TOKEN for another repository or a protected branch.
# <credentials>
PULUMI_BACKEND_URL: ${{ vars.PULUMI_BACKEND_URL }}
PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
PULUMI_CREDENTIALS_PATH: .orrery/login
AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
PROXMOX_VE_ENDPOINT: ${{ vars.PROXMOX_VE_ENDPOINT }}
PROXMOX_VE_API_TOKEN: ${{ secrets.PROXMOX_VE_API_TOKEN }}
GITHUB_TOKEN: ${{ github.token }}
ORRERY_GIT_TOKEN: ${{ secrets.ORRERY_GIT_TOKEN }}
# <checkout>
- &checkout
  uses: actions/checkout@v5
  with: { fetch-depth: 0, persist-credentials: false }
# <install>
- &node
  uses: actions/setup-node@v5
  with:
    node-version: 26
    #sub package-manager-cache: false
- run: npm ci
# <clean>
- &clean { name: Delete the credentials from the runner, if: always(), run: rm -rf .orrery }
